"""Reports the PID of a slot's JVM, and its health.

A deploy polls this query while it monitors the new release after the cutover.
"""

from typing import NamedTuple

from roles.agent.limits import CRASH_SECONDS
from roles.agent.machine.machine import Machine
from roles.agent.slots.actuator import url_of
from roles.agent.slots.counts import numbers_in, read_report
from roles.agent.slots.layout import Layout
from roles.agent.slots.slot import read_slot


class SlotStatusQuery(NamedTuple):
    """The slot to check, and the URL of its Actuator."""

    name: str
    thorough: bool
    url_address: str
    actuator: str


class SlotSnapshot(NamedTuple):
    """The reply. `process` is 0 if the JVM is down.

    Only a `thorough` query counts the recent `crashes`, and gets the HTTP status of Actuator's
    `health` endpoint, which covers the database and Redis. `is_short_of_memory` means that the JVM
    has just run out of memory, and will exit unless it recovers.
    """

    process: int
    crashes: int | None = None
    health: int | None = None
    is_short_of_memory: bool = False


def main(machine: Machine, layout: Layout, look: SlotStatusQuery) -> SlotSnapshot:
    slot = read_slot(machine.files, layout, look.name)
    process = machine.systemd.main_process(slot.unit)
    if not look.thorough:
        memory = numbers_in(read_report(machine.files, slot.runtime("/memory")))
        return SlotSnapshot(process, is_short_of_memory=bool(memory.get("short")))
    crashes = machine.systemd.restarts(slot.unit, machine.clock.now() - CRASH_SECONDS)
    url = url_of(machine.files, slot, "Actuator", look.actuator, look.url_address)
    return SlotSnapshot(process, crashes, machine.network.ask_from_loopback(f"{url}/health").status)
