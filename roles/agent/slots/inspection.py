"""Requests an inspection, in which a JVM tests whether its sessions can be serialized.

Serialization runs the app's code, so the kit requests an inspection only when sessions may be about
to move. See library/README.md.
"""

import re
from typing import NamedTuple

from roles.agent.limits import INSPECTION_SECONDS
from roles.agent.machine.machine import Machine
from roles.agent.slots.counts import (
    Counts,
    count_sessions,
    numbers_in,
    read_report,
    reason_in,
    text_in,
)
from roles.agent.slots.description import has_flag
from roles.agent.slots.slot import HostSlot


class RedisFit(NamedTuple):
    """Whether a JVM's sessions are suitable for Redis. `SlotFacts` documents the fields."""

    redis_fault: str = ""
    redis_obstacle: str = ""
    is_tested_for_redis: bool = False
    kilobytes: int = 0
    is_fault_doubtful: bool = False


def inspect_for_redis(machine: Machine, slot: HostSlot) -> tuple[Counts, RedisFit]:
    """Inspect a JVM's sessions, and also test whether they could be stored in Redis."""
    counts = count_sessions(machine, slot)
    if not (counts.needs_inspection or has_flag(machine.files, slot, "inspects")):
        return counts, RedisFit()
    answer = _ask(machine, slot, " redis")
    inspected = _with_answer(counts, answer) if counts.needs_inspection else counts
    return inspected, redis_fit_in(answer, counts)


def redis_fit_in(answer: str, counts: Counts) -> RedisFit:
    found, fault = numbers_in(answer), text_in(answer, "unfit")
    obstacle = fault or (reason_in(answer) if found.get("unsaveable") else "")
    is_tested = found.get("tested", 0) > 0 and not counts.are_hidden
    return RedisFit(fault, obstacle, is_tested, found.get("kilobytes", 0), "doubtful" in found)


def inspect_sessions(machine: Machine, slot: HostSlot) -> Counts:
    """Inspect a JVM's sessions, and return the session counts including the result."""
    counts = count_sessions(machine, slot)
    if not counts.needs_inspection:
        return counts
    return _with_answer(counts, _ask(machine, slot))


def as_last_inspected(machine: Machine, slot: HostSlot, counts: Counts) -> Counts:
    """Add the result of the JVM's last inspection, if any, without requesting a new one."""
    answer = read_report(machine.files, slot.runtime("/inspection"))
    return (
        _with_answer(counts, answer)
        if answer and counts.needs_inspection and counts.real
        else counts
    )


def _with_answer(counts: Counts, answer: str) -> Counts:
    found, reason = numbers_in(answer), reason_in(answer)
    return counts._replace(
        needs_inspection=False,
        unsaveable=found.get("unsaveable", 0),
        unchecked=found.get("unchecked", counts.real or 0),
        kilobytes=found.get("kilobytes", 0),
        reason_to_stay=counts.reason_to_stay or reason,
        with_tokens=min(counts.with_tokens, found.get("tokens", counts.with_tokens)),
    )


def _ask(machine: Machine, slot: HostSlot, topic: str = "") -> str:
    """Request an inspection, and return the JVM's response; "" after a timeout."""
    files, question = machine.files, slot.runtime(".inspect")
    asked_at = int(machine.clock.now() * 1000)

    def answer() -> str:
        text = read_report(files, slot.runtime("/inspection"))
        # A response begins with the timestamp of its request. Another kit command may run at the
        # same time and overwrite the request file. The JVM then responds only to the later request,
        # so accept a later timestamp too.
        answered = re.match("[0-9]+", text)
        return text if answered and int(answered[0]) >= asked_at else ""

    files.write(question, f"{asked_at}{topic}\n", 0o644)
    machine.clock.wait_for(answer, INSPECTION_SECONDS)
    if files.line(question) == f"{asked_at}{topic}":
        files.remove(question)
    return answer()
