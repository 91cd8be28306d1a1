"""Writes the "order" file, which tells a server's JVMs to move sessions. Reads their responses.

into_redis.py and out_of_redis.py issue the orders when a site switches between sessions in memory
and sessions in Redis. During the switch, the server runs two JVMs: one keeps sessions in memory,
and one uses Redis. The in-memory JVM may receive a request whose session is in Redis. While an
order exists, it forwards that request to the JVM that uses Redis.

The file is stored on disk, so that it survives a reboot during the switch. library/README.md
describes the protocol.
"""

import os
from typing import NamedTuple

from roles.agent.limits import LET_GO_SECONDS, MOVE_SECONDS
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots.counts import numbers_in, read_report, reason_in, text_in
from roles.agent.slots.description import read_description, reported_cookie
from roles.agent.slots.layout import Layout
from roles.agent.slots.reasons import Code, code_named
from roles.agent.slots.slot import HostSlot, read_other

MOVING_PHASES = ("move", "take", "save", "load", "salvage")


class MoveOrder(NamedTuple):
    """An order for the slot with the ID `slot_id`.

    `phase` is the action to perform. For example, "move" sends sessions into Redis, "take" fetches
    sessions from Redis, and "follow" only forwards requests. `attempt` is a unique name that the
    JVM repeats in its response. `secret` authenticates the requests between the two JVMs.
    """

    phase: str
    attempt: str
    slot_id: str
    redis_slot_port: str
    secret: str
    # The name of Spring Session's cookie, if it is known.
    cookie: str = ""


class Moved(NamedTuple):
    """The number of moved sessions (`sessions`) and of remaining sessions (`staying`).

    `reason` explains why the remaining sessions can't move. An empty `reason` means that these
    sessions are only waiting for their open requests to end.
    """

    sessions: int = 0
    staying: int = 0
    reason: str = ""
    # False if the JVM has reported nothing, for example because it has crashed.
    is_counted: bool = True
    # True if `reason` is that the app's serializer can't store an attribute in Redis.
    is_fault: bool = False
    code: Code = Code.OTHER


def give(machine: Machine, phase: str, slot: HostSlot, redis_slot: HostSlot) -> MoveOrder:
    # The JVM that builds a class archive after a release would take the memory that a move needs.
    if phase in MOVING_PHASES and machine.systemd.is_active(slot.layout.archive_unit):
        machine.systemd.stop(slot.layout.archive_unit)
    earlier = read(machine.files, slot.layout)
    order = MoveOrder(
        phase=phase,
        attempt=f"{phase}-{os.urandom(4).hex()}",
        slot_id=slot.record.id,
        redis_slot_port=str(redis_slot.record.port),
        # Reuse the previous order's secret, so that requests in flight between the JVMs stay valid.
        secret=earlier.secret if earlier else os.urandom(16).hex(),
        cookie=cookie_of(machine.files, redis_slot),
    )
    write(machine.files, slot.layout, order)
    return order


def cookie_of(files: Files, redis_slot: HostSlot) -> str:
    """Return the name of Spring Session's cookie; "" if it is unknown."""
    # A candidate has no stored name yet. Without the name, the in-memory JVM would serve a visitor
    # whose session is in Redis as a stranger, instead of waiting for the candidate.
    return files.line(f"{redis_slot.files}/cookie") or reported_cookie(files, redis_slot)


def is_for(files: Files, slot: HostSlot) -> bool:
    """Return whether a slot has an order, and so forwards requests to the slot that uses Redis."""
    order = read(files, slot.layout)
    return order is not None and order.slot_id == slot.record.id


def pause(files: Files, slot: HostSlot) -> bool:
    """Tell a slot to stop moving sessions but keep forwarding; return False if it has no order."""
    order = read(files, slot.layout)
    if not order or order.slot_id != slot.record.id:
        return False
    write(files, slot.layout, order._replace(phase="follow"))
    return True


def adjust_to_active(machine: Machine, active: HostSlot) -> None:
    """Stop moving sessions away from a newly active slot, but keep any necessary forwarding."""
    files, other = machine.files, read_other(machine.files, active)
    if not active.record.profile.in_redis:
        if not pause(files, active):
            forget(files, active.layout)
        return
    order = read(files, active.layout)
    is_importing = bool(order and order.phase == "take")
    # The active slot uses Redis, but the other slot may have moved some sessions into its memory.
    # nginx routes those sessions by the first character of their ID. For example, if the other
    # slot's `prefixes` are "01", that slot gets every ID that starts with 0 or 1.
    #
    # Some of these IDs belong to sessions in Redis, which only the active slot can serve. So tell
    # the other slot to forward such requests, and to stop fetching sessions ("follow").
    if other.record.profile.saves_sessions and (other.record.prefixes or is_importing):
        give(machine, "follow", other, active)


def forget(files: Files, layout: Layout) -> None:
    files.remove(layout.move_order, layout.ids_to_move)


def read(files: Files, layout: Layout) -> MoveOrder | None:
    words, field_count = files.line(layout.move_order).split(), len(MoveOrder._fields)
    return MoveOrder(*words) if len(words) in (field_count - 1, field_count) else None


def write(files: Files, layout: Layout, order: MoveOrder | None) -> None:
    if order:
        files.write(layout.move_order, " ".join(order).strip() + "\n", 0o640, layout.app_name)
    else:
        forget(files, layout)


def await_answer(
    machine: Machine, slot: HostSlot, order: MoveOrder, seconds: int = MOVE_SECONDS
) -> Moved:
    # Also stop waiting if the JVM has exited. systemd then deletes the runtime file that
    # `read_description` reads.
    def is_over() -> bool:
        has_answered = _answer(machine.files, slot, order) is not None
        return has_answered or read_description(machine.files, slot) is None

    machine.clock.wait_for(is_over, seconds)
    reason = f"the app in the slot {slot.name} has ended, or has not finished in time"
    return _answer(machine.files, slot, order) or Moved(reason=reason, is_counted=False)


def await_all_moved(machine: Machine, slot: HostSlot, order: MoveOrder) -> Moved:
    """Wait for the JVM to report the result of a move.

    If sessions remain only because they have open requests, wait up to LET_GO_SECONDS longer.
    """
    moved = await_answer(machine, slot, order)
    if moved.reason or not moved.staying:
        return moved

    def is_settled() -> bool:
        latest = _answer(machine.files, slot, order)
        return latest is None or bool(latest.reason) or not latest.staying

    machine.clock.wait_for(is_settled, LET_GO_SECONDS)
    return _answer(machine.files, slot, order) or moved


def _answer(files: Files, slot: HostSlot, order: MoveOrder) -> Moved | None:
    text = read_report(files, slot.runtime("/move"))
    if not text.startswith(f"{order.attempt}\n"):
        return None
    found = numbers_in(text)
    return Moved(
        found.get("moved", 0), found.get("staying", 0), reason_in(text), code=code_in(text)
    )


def code_in(report: str) -> Code:
    return code_named(text_in(report, "code"))
