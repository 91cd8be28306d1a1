"""Moves sessions from a JVM's memory into Redis, in a swap (library/README.md).

try_sample   before the cutover: the new slot tests whether Redis could keep a sample
move         after the watch: the old slot gives it all sessions, and forwards their requests
pause        the old slot restarts, or is active again: it forwards only the visitors who have moved
load         after a restart in place: the new JVM saves the sessions that the old one has saved

The order to the JVMs is the only state. It outlasts a reboot, because the move does too.
"""

import os
from typing import NamedTuple

from roles.agent.limits import LET_GO_SECONDS, MOVE_SECONDS
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots.counts import numbers_in, read_report, reason_in
from roles.agent.slots.description import read_description
from roles.agent.slots.layout import Layout
from roles.agent.slots.saved_sessions import has_saved_none
from roles.agent.slots.slot import Slot, read_other, read_slot

CANNOT_TAKE = "the new release doesn't keep its sessions in Spring Session's repository for Redis"


class MoveOrder(NamedTuple):
    """The `secret` lets the two JVMs trust each other's requests."""

    phase: str
    attempt: str
    giver_id: str
    receiver_port: str
    secret: str


class Moved(NamedTuple):
    """The sessions in Redis now, and those that stay. Without a reason, these are just busy."""

    sessions: int = 0
    staying: int = 0
    reason: str = ""


def can_take(files: Files, slot: Slot) -> bool:
    app = read_description(files, slot)
    return bool(app and app.takes_sessions)


def try_sample(machine: Machine, giver: Slot) -> str:
    """Return why the app would not work with its sessions in Redis, or ""."""
    receiver = read_other(machine.files, giver)
    if machine.files.exists(receiver.path("candidate")):
        receiver = read_slot(machine.files, giver.layout, receiver.name, "candidate")
    if not can_take(machine.files, receiver):
        # The move finds that too, and the slot drains.
        return ""
    return _await(machine, giver, _give(machine, "try", giver, receiver)).reason


def move(machine: Machine, giver: Slot) -> Moved:
    """The JVMs go on with the sessions that stay, and the supervisor stops the emptied slot."""
    files, receiver = machine.files, read_other(machine.files, giver)
    if not can_take(files, receiver):
        return Moved(reason=CANNOT_TAKE)
    order = _give(machine, "move", giver, receiver)
    moved = _await(machine, giver, order)
    if moved.reason or not moved.staying:
        return moved

    def is_settled() -> bool:
        latest = _answer(files, giver, order)
        return latest is None or bool(latest.reason) or not latest.staying

    machine.clock.wait_for(is_settled, LET_GO_SECONDS)
    return _answer(files, giver, order) or moved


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
    earlier = _read(files, candidate.layout)
    moved = _await(machine, candidate, _give(machine, "load", candidate, candidate))
    # The other slot may still have to forward visitors to this one.
    _write(files, candidate.layout, earlier)
    return moved


def keep_copies(files: Files, layout: Layout) -> None:
    """Otherwise the next release would take them for those of a failed move, and delete them."""
    files.remove(layout.copies_in_redis)


def pause(files: Files, slot: Slot) -> bool:
    """Let a slot keep the sessions that it still has; return False if it was giving none."""
    order = _read(files, slot.layout)
    if not order or order.giver_id != slot.record.id:
        return False
    _write(files, slot.layout, order._replace(phase="follow"))
    return True


def call_back(files: Files, active: Slot) -> None:
    """Adjust the order to a slot that becomes active."""
    if not pause(files, active) and not active.record.profile.in_redis:
        forget(files, active.layout)


def forget(files: Files, layout: Layout) -> None:
    """A move needs both slots."""
    files.remove(layout.move_order)


def _give(machine: Machine, phase: str, giver: Slot, receiver: Slot) -> MoveOrder:
    earlier = _read(machine.files, giver.layout)
    # Requests with the earlier secret may be on their way.
    secret = earlier.secret if earlier else os.urandom(16).hex()
    attempt = f"{phase}-{int(machine.clock.now() * 1000)}"
    order = MoveOrder(phase, attempt, giver.record.id, str(receiver.record.port), secret)
    _write(machine.files, giver.layout, order)
    return order


def _read(files: Files, layout: Layout) -> MoveOrder | None:
    words = files.line(layout.move_order).split()
    return MoveOrder(*words) if len(words) == len(MoveOrder._fields) else None


def _write(files: Files, layout: Layout, order: MoveOrder | None) -> None:
    if order:
        files.write(layout.move_order, " ".join(order) + "\n", 0o640, layout.app_name)
    else:
        forget(files, layout)


def _answer(files: Files, slot: Slot, order: MoveOrder) -> Moved | None:
    text = read_report(files, slot.runtime("/move"))
    if not text.startswith(f"{order.attempt}\n"):
        return None
    found = numbers_in(text)
    return Moved(found.get("moved", 0), found.get("staying", 0), reason_in(text))


def _await(machine: Machine, slot: Slot, order: MoveOrder) -> Moved:
    # systemd deletes the description of a JVM that ends.
    def is_over() -> bool:
        has_answered = _answer(machine.files, slot, order) is not None
        return has_answered or read_description(machine.files, slot) is None

    machine.clock.wait_for(is_over, MOVE_SECONDS)
    silent = Moved(reason=f"the app in the slot {slot.name} has ended, or has not finished in time")
    return _answer(machine.files, slot, order) or silent
