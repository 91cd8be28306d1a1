"""Reads the journey (a test visitor's scripted requests) that a revision was deployed with."""

from typing import NamedTuple

from roles.agent.machine.machine import Machine
from roles.agent.slots.layout import Layout
from roles.agent.slots.slot import read_slots


class JourneyQuery(NamedTuple):
    """The name of a revision (a release plus its settings) that the server runs or has stored."""

    revision: str


class StoredJourney(NamedTuple):
    """The reply. `text` is "" if the revision has no journey."""

    text: str


def main(machine: Machine, layout: Layout, asked: JourneyQuery) -> StoredJourney:
    # Try the folder of stored revisions first. A revision may be deleted from that folder while a
    # draining JVM still runs the revision. So fall back to the copy that each slot (JVM instance)
    # keeps of its revision.
    slots = read_slots(machine.files, layout)
    running = [slot.files for slot in slots if slot.record.revision == asked.revision]
    for folder in (f"{layout.revisions}/{asked.revision}", *running):
        if journey := machine.files.line(f"{folder}/journey"):
            return StoredJourney(journey)
    return StoredJourney("")
