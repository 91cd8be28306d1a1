"""Lets this server's JVMs end sessions in Redis that they can't read, instead of failing."""

from typing import NamedTuple

from roles.agent.machine.machine import Machine
from roles.agent.slots import unreadable
from roles.agent.slots.layout import Layout


class Allowance(NamedTuple):
    """The sessions from `revision` with these `faults` may end, and any in the slots `slot_ids`.

    Both lists are separated by spaces.
    """

    revision: str
    faults: str
    slot_ids: str


def main(machine: Machine, layout: Layout, allowance: Allowance) -> None:
    by_fault = [(fault, allowance.revision) for fault in allowance.faults.split()]
    by_slot = [(unreadable.ANY, slot_id) for slot_id in allowance.slot_ids.split()]
    unreadable.allow(machine.files, layout, [*by_fault, *by_slot])
