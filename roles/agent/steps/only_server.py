"""Records whether this host is the site's only app server, which slots/resuming.py needs."""

from typing import NamedTuple

from roles.agent.limits import SAVED_SESSIONS_SECONDS
from roles.agent.machine.machine import Machine
from roles.agent.slots.layout import Layout
from roles.agent.slots.resuming import discard_resumable
from roles.agent.slots.slot import read_slots


class OnlyServer(NamedTuple):
    """What the run has found in the inventory."""

    is_only_server: bool


def main(machine: Machine, layout: Layout, order: OnlyServer) -> None:
    if not order.is_only_server:
        machine.files.remove(layout.only_server_marker)
        return
    # Until now, another server may have had the visitors of a stopped slot.
    for slot in read_slots(machine.files, layout):
        discard_resumable(machine.files, slot)
    machine.files.write(layout.only_server_marker, f"{SAVED_SESSIONS_SECONDS}\n", 0o644)
