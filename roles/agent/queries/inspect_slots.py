"""Prints the facts about the slots that only an inspection of their sessions can tell."""

from roles.agent.machine.machine import Machine
from roles.agent.slots.inspection import inspect_sessions
from roles.agent.slots.layout import Layout
from roles.agent.slots.slot import read_slots


def main(machine: Machine, layout: Layout) -> None:
    for slot in read_slots(machine.files, layout):
        counts = inspect_sessions(machine, slot)
        machine.say(f"{slot.name}_unsaveable {counts.unsaveable}")
        machine.say(f"{slot.name}_unchecked {counts.unchecked}")
        machine.say(f"{slot.name}_reason_to_stay {counts.reason_to_stay}")
