"""Makes each JVM test whether its sessions can be serialized."""

from typing import NamedTuple

from roles.agent.machine.machine import Machine
from roles.agent.slots.inspection import RedisFit, inspect_for_redis, inspect_sessions
from roles.agent.slots.layout import Layout
from roles.agent.slots.slot import HostSlot, read_slots
from roles.profile import Profile


class TargetProfile(NamedTuple):
    """The session profile (sessions in memory or in Redis) that the server is about to get."""

    next_profile: Profile


class SlotInspection(NamedTuple):
    """`SlotFacts` documents the fields. The defaults describe a JVM that was not inspected."""

    unsaveable: int | None = None
    unchecked: int = 0
    reason_to_stay: str = ""
    redis_fit: RedisFit = RedisFit()
    with_tokens: int = 0


class Inspections(NamedTuple):
    """The reply."""

    blue: SlotInspection = SlotInspection()
    green: SlotInspection = SlotInspection()


def main(machine: Machine, layout: Layout, destination: TargetProfile) -> Inspections:
    def inspect(slot: HostSlot) -> SlotInspection:
        if destination.next_profile.in_redis:
            counts, fit = inspect_for_redis(machine, slot)
        else:
            counts = inspect_sessions(machine, slot)
            fit = RedisFit(kilobytes=counts.kilobytes)
        return SlotInspection(
            counts.unsaveable, counts.unchecked, counts.reason_to_stay, fit, counts.with_tokens
        )

    return Inspections(*map(inspect, read_slots(machine.files, layout)))
