"""Moves sessions from a JVM's memory into Redis, in a swap (library/README.md).

try_sample   before the cutover: the new slot tests whether Redis could keep a sample
move         after the watch: the old slot gives it all sessions, and forwards their requests
load         after a restart in place: the new JVM saves the sessions that the old one has saved
"""

from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots import move_order
from roles.agent.slots.description import has_flag
from roles.agent.slots.layout import Layout
from roles.agent.slots.move_order import Moved
from roles.agent.slots.saved_sessions import has_saved_none
from roles.agent.slots.slot import Slot, read_other, read_slot

CANNOT_TAKE = "the new release doesn't keep its sessions in Spring Session's repository for Redis"


def can_take(files: Files, slot: Slot) -> bool:
    return has_flag(files, slot, "takes")


def try_sample(machine: Machine, giver: Slot) -> str:
    """Return why the app would not work with its sessions in Redis, or ""."""
    receiver = read_other(machine.files, giver)
    if machine.files.exists(receiver.path("candidate")):
        receiver = read_slot(machine.files, giver.layout, receiver.name, "candidate")
    if not can_take(machine.files, receiver):
        # The move finds that too, and the slot drains.
        return ""
    earlier = move_order.read(machine.files, giver.layout)
    tried = move_order.await_answer(
        machine, giver, move_order.give(machine, "try", giver, receiver)
    )
    if earlier:
        # Visitors of an unfinished swap to `sticky` must still wait while the Redis slot restarts.
        move_order.pause(machine.files, giver)
    return tried.reason


def move(machine: Machine, giver: Slot) -> Moved:
    """The JVMs go on with the sessions that stay, and the supervisor stops the emptied slot."""
    files, receiver = machine.files, read_other(machine.files, giver)
    if not can_take(files, receiver):
        return Moved(reason=CANNOT_TAKE)
    order = move_order.give(machine, "move", giver, receiver)
    return move_order.await_all_moved(machine, giver, order)


def load(machine: Machine, candidate: Slot) -> Moved:
    """Move all saved sessions or none. Call `keep_copies` once the candidate is accepted."""
    moved = _load(machine, candidate)
    # The file may hold only test visitors' sessions, which never fail a move.
    return Moved() if has_saved_none(machine.files, candidate) and moved.reason else moved


def _load(machine: Machine, candidate: Slot) -> Moved:
    files = machine.files
    if not files.exists(f"{candidate.sessions_folder}/saved.ser"):
        return Moved()
    if not can_take(files, candidate):
        return Moved(reason=CANNOT_TAKE)
    earlier = move_order.read(files, candidate.layout)
    order = move_order.give(machine, "load", candidate, candidate)
    moved = move_order.await_answer(machine, candidate, order)
    # The other slot may still have to forward visitors to this one.
    move_order.write(files, candidate.layout, earlier)
    return moved


def keep_copies(files: Files, layout: Layout) -> None:
    """Otherwise the next release would take them for those of a failed move, and delete them."""
    files.remove(layout.copies_in_redis)
