"""The handover: moves in-memory sessions between a server's two slots (its blue and green JVM).

The slot that hands its sessions over is the "giver", and the other slot is the "receiver". The kit
controls both JVMs through the "order", a file that names the current phase of the handover
(library/README.md). Each JVM responds in a file of its own.

A deploy calls these functions in sequence:

1. `offer` runs the phases "copy" and "rehearse". As a test of the new release, the new JVM loads
   copies of the old JVM's sessions. At this point, `withdraw` can still cancel the handover.
2. `share` starts the phase "share". Both JVMs serve all sessions through a shared folder, so either
   may crash or stop.
3. `let_go` starts the phase "leave", which prepares one JVM to stop. That JVM writes all its
   sessions to the shared folder once more.
4. The function `leave` is called after that JVM has stopped. It assigns the stopped JVM's sessions
   to the remaining slot.
5. `conclude` runs the phase "take". The remaining JVM loads the last changes, and the shared folder
   is deleted.

The order is the only record of the handover's progress. A reboot deletes the order, and the
in-memory sessions are lost as in any reboot.
"""

from contextlib import suppress
from typing import NamedTuple

from roles.agent.limits import HANDOVER_SECONDS
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots.accounts import remember_jvm
from roles.agent.slots.counts import count_sessions, numbers_in, read_report, reason_in
from roles.agent.slots.layout import Layout
from roles.agent.slots.move_order import code_in
from roles.agent.slots.names import families_of, merged_prefixes
from roles.agent.slots.reasons import Code
from roles.agent.slots.saved_sessions import SessionCounts
from roles.agent.slots.slot import (
    HostSlot,
    is_suspended,
    read_other,
    read_slots,
    save_slot_record,
    user_in,
)

SHARED_PHASES = ("share", "leave")
# The name of a marker file in a slot's folder. The file records that the new release has failed to
# take over the slot's sessions.
#
# After a failed handover, the old slot continues to serve its sessions with the old release. The
# kit's supervisor service would later restart that slot with the new release, to retire the old
# code. The marker prevents this restart, which could lose the sessions.
REFUSED = "refused"
# The library's folder for scheduled jobs, next to the handovers' folders.
JOB_LOCKS = "jobs"
# Long enough for a typical long poll.
OPEN_REQUEST_SECONDS = 30


class Order(NamedTuple):
    """The content of the order file.

    `folder` is the name of the folder through which the JVMs share sessions. `ids` are the IDs of
    the slots that take part, with the receiver's ID first.
    """

    phase: str = ""
    folder: str = ""
    ids: tuple[str, ...] = ()


class Staying(NamedTuple):
    """The number of sessions that prevent a slot from stopping, and the reason.

    If `reason` is empty, the sessions can move as soon as their open requests have ended.
    """

    sessions: int = 0
    reason: str = ""


class Refusal(NamedTuple):
    """Why not all sessions can move."""

    reason: str
    code: Code = Code.OTHER


def read_order(files: Files, layout: Layout) -> Order:
    words = files.line(layout.handover_order).split()
    return Order(words[0], words[1], tuple(words[2:])) if words else Order()


def is_shared(files: Files, slot: HostSlot) -> bool:
    """Return whether both JVMs currently serve the sessions of `slot`."""
    order = read_order(files, slot.layout)
    return order.phase in SHARED_PHASES and len(order.ids) > 1 and slot.record.id in order.ids


def is_heir(files: Files, slot: HostSlot) -> bool:
    """Return whether the other JVM has stopped, and has left sessions that `slot` hasn't taken."""
    return read_order(files, slot.layout).ids == (slot.record.id,)


def is_leaving(files: Files, slot: HostSlot) -> bool:
    order = read_order(files, slot.layout)
    return order.phase == "leave" and order.ids[1:] == (slot.record.id,)


def offer(machine: Machine, giver: HostSlot, ends_unmovable: bool) -> Refusal | None:
    """Begin a handover; return why not all sessions can move, or None.

    A refusal cancels the handover. The exception is a SESSION_OBSTACLE with `ends_unmovable`: the
    other sessions then remain on offer.
    """
    files, layout, receiver = machine.files, giver.layout, read_other(machine.files, giver)
    conclude(machine, layout)
    if read_order(files, layout).phase:
        return Refusal("the last handover has not ended")
    slots = (receiver, giver)
    # The shared folder can belong to only one user.
    if len({user_in(files.text(slot.unit_file)) for slot in slots}) > 1:
        return Refusal("the two slots run as different users")
    for slot in slots:
        if not (counts := count_sessions(machine, slot)).can_share:
            unable = f"the app in the slot {slot.name} can't share sessions"
            return Refusal(counts.reason_to_stay or unable)
    folder = str(int(machine.clock.now() * 1000))
    order = Order("", folder, tuple(slot.record.id for slot in slots))
    obstacle = None
    for phase in ("copy", "rehearse"):
        answers = _send_order_and_wait(machine, order._replace(phase=phase), slots)
        for answer in filter(reason_in, answers):
            refusal = Refusal(reason_in(answer), code_in(answer))
            if not (ends_unmovable and refusal.code is Code.SESSION_OBSTACLE):
                withdraw(files, giver)
                return refusal
            obstacle = obstacle or refusal
    files.remove(giver.path(REFUSED))
    return obstacle


def withdraw(files: Files, giver: HostSlot) -> None:
    files.write(giver.path(REFUSED), "")
    _clear(files, giver.layout)


def share(machine: Machine, giver: HostSlot) -> str:
    """Make both JVMs serve the offered sessions; return an error message, or "" on success."""
    order = read_order(machine.files, giver.layout)
    if order.phase != "rehearse":
        return "the server has rebooted during the handover"
    slots = (read_other(machine.files, giver), giver)
    for slot in slots:
        remember_jvm(machine, slot)
    # The phase "share" can't be undone, so continue even if a JVM reports an error. A crashed JVM
    # rejoins the handover when it restarts.
    _send_order_and_wait(machine, order._replace(phase="share"), slots)
    return ""


def let_go(machine: Machine, slot: HostSlot, seconds: int = 0) -> Staying:
    """Tell a slot to give up its shared sessions, by starting the phase "leave".

    Wait up to `seconds` for the sessions to move, and return how many the slot still has.
    """
    files, other = machine.files, read_other(machine.files, slot)
    # A JVM that has crashed, or whose sessions must stay, wouldn't answer in the phase "leave".
    can_both_share = all(count_sessions(machine, each).can_share for each in (slot, other))
    if can_both_share and not is_leaving(files, slot):
        ids = (other.record.id, slot.record.id)
        order = read_order(files, slot.layout)._replace(phase="leave", ids=ids)
        _send_order_and_wait(machine, order, (other, slot))
    machine.clock.wait_for(lambda: not staying(files, slot).sessions, seconds)
    return staying(files, slot)


def await_open_requests(machine: Machine, slot: HostSlot) -> None:
    """Before a slot stops in any case, give its open requests some time to end.

    During the shutdown, the other requests of their visitors would have to wait. The count includes
    the sessions that can't move, so don't wait if there are any.
    """

    def is_over() -> bool:
        left = staying(machine.files, slot)
        return bool(left.reason) or not left.sessions

    let_go(machine, slot)
    machine.clock.wait_for(is_over, OPEN_REQUEST_SECONDS)


def staying(files: Files, slot: HostSlot) -> Staying:
    """Return how many sessions a slot still has after `let_go`, and why.

    Both JVMs' responses are needed, because only the receiver knows which sessions it can't load.
    """
    if not is_leaving(files, slot):
        return Staying()
    order = read_order(files, slot.layout)
    own, other = (_last_answer(files, order, each) for each in (slot, read_other(files, slot)))
    # If the leaving JVM has crashed, it has no response file and no sessions left.
    counts = [numbers_in(answer).get("staying", 0) for answer in (own, other) if own]
    return Staying(max(counts, default=0), reason_in(own) or reason_in(other))


def cancel_leave(machine: Machine, slot: HostSlot) -> None:
    """Undo `let_go` for a slot that becomes active again."""
    if is_leaving(machine.files, slot):
        order = read_order(machine.files, slot.layout)._replace(phase="share")
        _send_order_and_wait(machine, order, (slot, read_other(machine.files, slot)))


def leave(files: Files, slot: HostSlot) -> None:
    """Assign a stopped slot's sessions to the other slot.

    nginx routes a request by the slot ID or session ID prefix in its cookie. The other slot
    therefore inherits the stopped slot's IDs and prefixes.
    """
    other = read_other(files, slot)
    families = families_of(slot.record.ids + other.record.ids)
    prefixes = merged_prefixes(slot.record.prefixes, other.record.prefixes)
    save_slot_record(
        files, other, other.record._replace(families=",".join(families), prefixes=prefixes)
    )
    order = read_order(files, slot.layout)._replace(phase="share", ids=(other.record.id,))
    _write(files, slot.layout, order)


def conclude(machine: Machine, layout: Layout) -> SessionCounts | None:
    """End a handover after one of its two slots has stopped.

    Return the numbers of kept and lost sessions, or None if the remaining JVM hasn't reported them.
    Do nothing while that JVM is down or restarting.
    """
    files, order = machine.files, read_order(machine.files, layout)
    slots = tuple(slot for slot in read_slots(files, layout) if slot.record.id in order.ids)
    if not slots or order.phase not in (*SHARED_PHASES, "take"):
        _clear(files, layout)
        return None
    port = slots[0].record.port
    if len(slots) > 1 or is_suspended(files, slots[0]) or not machine.network.listens(port):
        return None
    (answer,) = _send_order_and_wait(machine, order._replace(phase="take"), slots)
    counts = numbers_in(answer)
    if "kept" in counts or machine.network.listens(port):
        _clear(files, layout)
    return SessionCounts(counts["kept"], counts.get("lost", 0)) if "kept" in counts else None


def _write(files: Files, layout: Layout, order: Order) -> None:
    line = " ".join([order.phase, order.folder, *order.ids])
    files.write(layout.handover_order, f"{line}\n", 0o644)


def _send_order_and_wait(machine: Machine, order: Order, slots: tuple[HostSlot, ...]) -> list[str]:
    _write(machine.files, slots[0].layout, order)
    return [_answer(machine, order, slot) for slot in slots]


def _last_answer(files: Files, order: Order, slot: HostSlot) -> str:
    text = read_report(files, slot.runtime("/sessions.handover"))
    return text if text.startswith(f"{order.phase} {order.folder}\n") else ""


def _answer(machine: Machine, order: Order, slot: HostSlot) -> str:
    def answer() -> str:
        return _last_answer(machine.files, order, slot)

    # Wait until the JVM has responded or exited. After an exit, `visitors` is None, because systemd
    # deletes the file with the JVM's session counts.
    def is_over() -> bool:
        return bool(answer()) or count_sessions(machine, slot).visitors is None

    machine.clock.wait_for(is_over, HANDOVER_SECONDS)
    return answer() or f"stays the app in the slot {slot.name} does not answer\n"


def _clear(files: Files, layout: Layout) -> None:
    files.remove(layout.handover_order)
    for name in files.names(layout.shared_sessions):
        path = f"{layout.shared_sessions}/{name}"
        is_of_swap = path == layout.copies_in_redis or path.startswith(layout.exported_sessions)
        if is_of_swap or name == JOB_LOCKS:
            continue
        # A JVM treats a session file that disappears from the folder as a logout. Deleting the
        # files one by one could therefore end sessions, so rename the whole folder first.
        with suppress(OSError):
            files.move(path, f"{path}-")
            files.remove(f"{path}-")
