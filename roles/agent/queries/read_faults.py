"""Reads why the JVMs that are being checked can't read sessions in Redis."""

from collections.abc import Sequence
from typing import NamedTuple

from roles.agent.machine.machine import Machine
from roles.agent.slots.description import read_faults
from roles.agent.slots.layout import Layout
from roles.agent.slots.slot import is_suspended, read_slots


class ReadFaults(NamedTuple):
    """The reply."""

    faults: Sequence[str]


def main(machine: Machine, layout: Layout) -> ReadFaults:
    files = machine.files
    candidates = (slot for slot in read_slots(files, layout) if is_suspended(files, slot))
    return ReadFaults([fault for slot in candidates for fault in read_faults(files, slot)])
