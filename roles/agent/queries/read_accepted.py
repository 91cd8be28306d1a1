"""Reads the IDs that earlier deploys had in `accept_differences`."""

from typing import NamedTuple

from roles.agent.machine.machine import Machine
from roles.agent.slots.layout import Layout


class AcceptedIds(NamedTuple):
    """The IDs, one per line."""

    ids: str


def main(machine: Machine, layout: Layout) -> AcceptedIds:
    return AcceptedIds(machine.files.text(layout.accepted))
