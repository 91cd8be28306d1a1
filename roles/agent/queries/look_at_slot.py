"""Prints the PID of a slot (the blue or green JVM), and how many sessions a crash would lose.

A deploy polls this query while it monitors the new release after the cutover.
"""

from typing import NamedTuple

from roles.agent.limits import CRASH_SECONDS
from roles.agent.machine.machine import Machine
from roles.agent.slots.actuator import url_of
from roles.agent.slots.counts import count_sessions
from roles.agent.slots.handover import is_shared
from roles.agent.slots.layout import Layout
from roles.agent.slots.slot import read_slot


class SlotStatusQuery(NamedTuple):
    """The slot to check, and the URL of its Actuator.

    With `thorough`, the query also prints the number of recent crashes and the HTTP status of
    Actuator's health endpoint, which covers the database and Redis.
    """

    name: str
    thorough: bool
    url_address: str
    actuator: str


def main(machine: Machine, layout: Layout, look: SlotStatusQuery) -> None:
    slot = read_slot(machine.files, layout, look.name)
    has_only_copy = slot.record.profile.saves_sessions and not is_shared(machine.files, slot)
    live = count_sessions(machine, slot).real if has_only_copy else 0
    machine.say(f"process {machine.systemd.main_process(slot.unit)}")
    machine.say(f"sessions {live}")
    if look.thorough:
        since = machine.clock.now() - CRASH_SECONDS
        machine.say(f"crashes {machine.systemd.restarts(slot.unit, since)}")
        url = url_of(machine.files, slot, "Actuator", look.actuator, look.url_address)
        machine.say(f"health {machine.network.ask_from_loopback(f'{url}/health').status}")
