"""Moves sessions between the two running JVMs (library/README.md).

share      both JVMs serve all sessions, through a folder. Either may then crash or stop
leave      one slot has stopped
conclude   the other one loads what is left, and the folder goes

The order to the JVMs is the only state. A reboot deletes it, and so ends the sessions as usual.
"""

from contextlib import suppress
from typing import NamedTuple

from roles.agent.limits import HANDOVER_SECONDS
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots.counts import count_sessions, numbers_in, read_report, reason_in
from roles.agent.slots.layout import Layout
from roles.agent.slots.names import families_of
from roles.agent.slots.saved_sessions import Outcome
from roles.agent.slots.slot import Slot, is_suspended, read_other, read_slots, with_record


class Order(NamedTuple):
    """A phase, the name of the handover's folder, and the slots' IDs, the receiver's first."""

    phase: str = ""
    folder: str = ""
    ids: tuple[str, ...] = ()


def read_order(files: Files, layout: Layout) -> Order:
    words = files.line(layout.handover_order).split()
    return Order(words[0], words[1], tuple(words[2:])) if words else Order()


def is_shared(files: Files, slot: Slot) -> bool:
    """Return whether the other slot serves this one's sessions too."""
    order = read_order(files, slot.layout)
    return order.phase == "share" and len(order.ids) > 1 and slot.record.id in order.ids


def share(machine: Machine, giver: Slot) -> str:
    """Begin a handover; return why the sessions must stay where they are, or ""."""
    files, layout, receiver = machine.files, giver.layout, read_other(machine.files, giver)
    conclude(machine, layout)
    if read_order(files, layout).phase:
        return "the last handover has not ended"
    slots = (receiver, giver)
    for slot in slots:
        if not (counts := count_sessions(machine, slot)).can_share:
            return counts.reason_to_stay or f"the app in the slot {slot.name} can't share sessions"
    folder = str(int(machine.clock.now() * 1000))
    order = Order("", folder, tuple(slot.record.id for slot in slots))
    for phase in ("copy", "rehearse"):
        answers = _give(machine, order._replace(phase=phase), slots)
        if reason := next(filter(None, map(reason_in, answers)), ""):
            _clear(files, layout)
            return reason
    # There is no way back from here. A JVM that has crashed joins at its start.
    _give(machine, order._replace(phase="share"), slots)
    return ""


def leave(files: Files, slot: Slot) -> None:
    """Leave a stopped slot's sessions to the other one, and the IDs by which nginx finds them."""
    other = read_other(files, slot)
    families = families_of(slot.record.ids + other.record.ids)
    with_record(files, other, other.record._replace(families=",".join(families)))
    _write(files, slot.layout, read_order(files, slot.layout)._replace(ids=(other.record.id,)))


def conclude(machine: Machine, layout: Layout) -> Outcome | None:
    """End a handover that has one slot left, as soon as its checked revision runs."""
    files, order = machine.files, read_order(machine.files, layout)
    slots = tuple(slot for slot in read_slots(files, layout) if slot.record.id in order.ids)
    if not slots or order.phase not in ("share", "take"):
        _clear(files, layout)
        return None
    port = slots[0].record.port
    if len(slots) > 1 or is_suspended(files, slots[0]) or not machine.network.listens(port):
        return None
    (answer,) = _give(machine, order._replace(phase="take"), slots)
    counts = numbers_in(answer)
    if "kept" in counts or machine.network.listens(port):
        _clear(files, layout)
    return Outcome(counts["kept"], counts.get("lost", 0)) if "kept" in counts else None


def _write(files: Files, layout: Layout, order: Order) -> None:
    line = " ".join([order.phase, order.folder, *order.ids])
    files.write(layout.handover_order, f"{line}\n", 0o644)


def _give(machine: Machine, order: Order, slots: tuple[Slot, ...]) -> list[str]:
    _write(machine.files, slots[0].layout, order)
    return [_answer(machine, order, slot) for slot in slots]


def _answer(machine: Machine, order: Order, slot: Slot) -> str:
    def answer() -> str:
        text = read_report(machine.files, slot.runtime("/sessions.handover"))
        return text if text.startswith(f"{order.phase} {order.folder}\n") else ""

    # systemd deletes the report of a JVM that ends.
    def is_over() -> bool:
        return bool(answer()) or count_sessions(machine, slot).visitors is None

    machine.clock.wait_for(is_over, HANDOVER_SECONDS)
    return answer() or f"stays the app in the slot {slot.name} does not answer\n"


def _clear(files: Files, layout: Layout) -> None:
    files.remove(layout.handover_order)
    for name in files.names(layout.shared_sessions):
        path = f"{layout.shared_sessions}/{name}"
        # Renamed first: a JVM takes a file that is missing in its folder for a logout.
        with suppress(OSError):
            files.move(path, f"{path}-")
            files.remove(f"{path}-")
