"""Prints the journey that a revision was deployed with, if it has one."""

from typing import NamedTuple

from roles.agent.machine.machine import Machine
from roles.agent.slots.layout import Layout
from roles.agent.slots.slot import read_slots


class Revision(NamedTuple):
    """A revision that the server runs, or has kept."""

    revision: str


def main(machine: Machine, layout: Layout, asked: Revision) -> None:
    # A slot may drain for longer than its revision is kept.
    slots = read_slots(machine.files, layout)
    running = [slot.files for slot in slots if slot.record.revision == asked.revision]
    for folder in (f"{layout.revisions}/{asked.revision}", *running):
        if journey := machine.files.line(f"{folder}/journey"):
            machine.say(f"journey {journey}")
            return
