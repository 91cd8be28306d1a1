"""The file that tells a server's JVMs what to do in a swap, and their answers (library/README.md).

into_redis.py and out_of_redis.py give the orders. An order outlasts a reboot, as the swap does.
"""

import os
from typing import NamedTuple

from roles.agent.limits import LET_GO_SECONDS, MOVE_SECONDS
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots.counts import numbers_in, read_report, reason_in
from roles.agent.slots.description import read_description
from roles.agent.slots.layout import Layout
from roles.agent.slots.slot import Slot, read_other


class MoveOrder(NamedTuple):
    """The slot `slot_id` acts. The `secret` lets the two JVMs trust each other's requests."""

    phase: str
    attempt: str
    slot_id: str
    redis_slot_port: str
    secret: str
    # The name of Spring Session's cookie, if it is known.
    cookie: str = ""


class Moved(NamedTuple):
    """The sessions that have moved, and those that stay. Without a reason, these are just busy."""

    sessions: int = 0
    staying: int = 0
    reason: str = ""
    # False if the JVM has reported nothing, for example because it has crashed.
    is_counted: bool = True


def give(machine: Machine, phase: str, slot: Slot, redis_slot: Slot) -> MoveOrder:
    earlier = read(machine.files, slot.layout)
    order = MoveOrder(
        phase=phase,
        attempt=f"{phase}-{os.urandom(4).hex()}",
        slot_id=slot.record.id,
        redis_slot_port=str(redis_slot.record.port),
        # Requests with the earlier secret may be on their way.
        secret=earlier.secret if earlier else os.urandom(16).hex(),
        cookie=machine.files.line(f"{redis_slot.files}/cookie"),
    )
    write(machine.files, slot.layout, order)
    return order


def pause(files: Files, slot: Slot) -> bool:
    """Let a slot move no more sessions, and only forward; return False if it has no order."""
    order = read(files, slot.layout)
    if not order or order.slot_id != slot.record.id:
        return False
    write(files, slot.layout, order._replace(phase="follow"))
    return True


def adjust_to_active(machine: Machine, active: Slot) -> None:
    """End a move away from a slot that becomes active, and keep the forwarding that is needed."""
    files, other = machine.files, read_other(machine.files, active)
    if not active.record.profile.in_redis:
        if not pause(files, active):
            forget(files, active.layout)
        return
    order = read(files, active.layout)
    is_importing = bool(order and order.phase == "take")
    # nginx sends a slot with prefixes all cookies that match, also those of new sessions in Redis.
    if other.record.profile.saves_sessions and (other.record.prefixes or is_importing):
        give(machine, "follow", other, active)


def forget(files: Files, layout: Layout) -> None:
    files.remove(layout.move_order, layout.ids_to_move)


def read(files: Files, layout: Layout) -> MoveOrder | None:
    words, most = files.line(layout.move_order).split(), len(MoveOrder._fields)
    return MoveOrder(*words) if len(words) in (most - 1, most) else None


def write(files: Files, layout: Layout, order: MoveOrder | None) -> None:
    if order:
        files.write(layout.move_order, " ".join(order).strip() + "\n", 0o640, layout.app_name)
    else:
        forget(files, layout)


def await_answer(
    machine: Machine, slot: Slot, order: MoveOrder, seconds: int = MOVE_SECONDS
) -> Moved:
    # systemd deletes the description of a JVM that ends.
    def is_over() -> bool:
        has_answered = _answer(machine.files, slot, order) is not None
        return has_answered or read_description(machine.files, slot) is None

    machine.clock.wait_for(is_over, seconds)
    reason = f"the app in the slot {slot.name} has ended, or has not finished in time"
    return _answer(machine.files, slot, order) or Moved(reason=reason, is_counted=False)


def await_all_moved(machine: Machine, slot: Slot, order: MoveOrder) -> Moved:
    """Wait for the JVM to report its move. Sessions with open requests get LET_GO_SECONDS more."""
    moved = await_answer(machine, slot, order)
    if moved.reason or not moved.staying:
        return moved

    def is_settled() -> bool:
        latest = _answer(machine.files, slot, order)
        return latest is None or bool(latest.reason) or not latest.staying

    machine.clock.wait_for(is_settled, LET_GO_SECONDS)
    return _answer(machine.files, slot, order) or moved


def _answer(files: Files, slot: Slot, order: MoveOrder) -> Moved | None:
    text = read_report(files, slot.runtime("/move"))
    if not text.startswith(f"{order.attempt}\n"):
        return None
    found = numbers_in(text)
    return Moved(found.get("moved", 0), found.get("staying", 0), reason_in(text))
