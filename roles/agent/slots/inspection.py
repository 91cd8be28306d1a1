"""Asks a JVM whether its sessions can be serialized (library/README.md).

That runs the app's code, so it happens only right before the sessions might have to move.
"""

import re

from roles.agent.limits import INSPECTION_SECONDS
from roles.agent.machine.machine import Machine
from roles.agent.slots.counts import Counts, count_sessions, numbers_in, read_report, reason_in
from roles.agent.slots.slot import Slot


def inspect_sessions(machine: Machine, slot: Slot) -> Counts:
    """Return a slot's counts with the result. The JVMs of earlier kits report it unasked."""
    counts = count_sessions(machine, slot)
    if not counts.needs_inspection:
        return counts
    answer = _ask(machine, slot)
    found, reason = numbers_in(answer), reason_in(answer)
    return counts._replace(
        needs_inspection=False,
        unsaveable=found.get("unsaveable", 0),
        unchecked=found.get("unchecked", counts.real or 0),
        reason_to_stay=counts.reason_to_stay or reason,
    )


def _ask(machine: Machine, slot: Slot) -> str:
    """Return the JVM's answer; "" if it gives none in time."""
    files, question = machine.files, slot.runtime(".inspect")
    asked_at = int(machine.clock.now() * 1000)

    def answer() -> str:
        text = read_report(files, slot.runtime("/inspection"))
        # Plans need no lock, so another one may have replaced the question with a later one.
        answered = re.match("[0-9]+", text)
        return text if answered and int(answered[0]) >= asked_at else ""

    files.write(question, f"{asked_at}\n", 0o644)
    machine.clock.wait_for(answer, INSPECTION_SECONDS)
    if files.line(question) == str(asked_at):
        files.remove(question)
    return answer()
