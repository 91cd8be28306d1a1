"""Makes each JVM test whether its sessions can be serialized, and prints the results."""

from typing import NamedTuple

from roles.agent.machine.machine import Machine
from roles.agent.slots.inspection import inspect_for_redis, inspect_sessions
from roles.agent.slots.layout import Layout
from roles.agent.slots.slot import read_slots
from roles.profile import Profile


class TargetProfile(NamedTuple):
    """The session profile (sessions in memory or in Redis) that the server is about to get."""

    next_profile: Profile


def main(machine: Machine, layout: Layout, destination: TargetProfile) -> None:
    for slot in read_slots(machine.files, layout):
        if destination.next_profile.in_redis:
            counts, fit = inspect_for_redis(machine, slot)
            for name, value in fit._asdict().items():
                if value:
                    machine.say(f"{slot.name}_{name} {'yes' if value is True else value}")
        else:
            counts = inspect_sessions(machine, slot)
        machine.say(f"{slot.name}_unsaveable {counts.unsaveable}")
        machine.say(f"{slot.name}_unchecked {counts.unchecked}")
        machine.say(f"{slot.name}_reason_to_stay {counts.reason_to_stay}")
