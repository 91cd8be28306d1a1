"""Moves sessions from Redis into a JVM's memory, when a site switches to in-memory sessions.

An app server has two slots (JVM instances). During the switch, the old slot uses Redis, and the
new slot keeps sessions in memory.

1. `assign` gives the new slot a share of the sessions, such as all IDs that begin with 0 to 7.
2. `move` makes the new slot request these sessions from the old slot, which reads them from Redis.

If the old JVM must stop before the new JVM starts, the kit uses `order_export` instead of `move`.
The old JVM then moves the sessions from Redis into a file at shutdown.

The control machine supplies the session IDs, because the app's Redis user isn't allowed to list
keys. library/README.md describes what the JVMs do.
"""

from roles.agent.limits import HANDOVER_SECONDS
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots import move_order
from roles.agent.slots.counts import read_report, reason_in
from roles.agent.slots.description import can_import, has_flag
from roles.agent.slots.handover import REFUSED
from roles.agent.slots.installing import installed_stop_seconds
from roles.agent.slots.layout import Layout
from roles.agent.slots.move_order import Moved
from roles.agent.slots.slot import HostSlot, read_other, read_slots, save_slot_record

CANNOT_IMPORT = "the active release doesn't use Tomcat's own sessions, or their saving is off"
NOT_EXPORTED = (
    "the old JVM has ended before it had written them to the disk. If it has hung or crashed, "
    "repeat the command. If its stop has reached the time limit of {} s, raise "
    '"spring.lifecycle.timeout-per-shutdown-phase" in spring_properties, and deploy that change '
    "first, with the current session_profile"
)
LACKS_SPRING_SESSION = "the active release has no Spring Session for Redis"


def assign(machine: Machine, slot: HostSlot, prefixes: str, families: str) -> str:
    """Assign to `slot` the sessions whose IDs begin with a character in `prefixes`.

    Until these sessions have moved, `slot` forwards their requests to the slot that uses Redis.
    Return an error message, or "" on success.
    """
    files, other = machine.files, read_other(machine.files, slot)
    if other.record.profile.in_redis and not slot.record.profile.in_redis:
        if not can_import(files, slot):
            return CANNOT_IMPORT
        order = move_order.give(machine, "follow", slot, other)
        if reason := move_order.await_answer(machine, slot, order, HANDOVER_SECONDS).reason:
            return reason
        save_slot_record(files, other, other.record._replace(prefixes=prefixes))
    # If the slot's record has prefixes, a later deploy assumes that `assign` has completed. So save
    # the record last.
    _write_prefixes(files, slot.layout, prefixes)
    save_slot_record(files, slot, slot.record._replace(prefixes=prefixes, families=families))
    return ""


def move(machine: Machine, redis_slot: HostSlot, id_lines: str) -> Moved:
    """Move the listed sessions from Redis into the other slot, and wait for the result.

    The wait can end before all sessions have moved. The JVMs then continue the move on their own.
    """
    files, importer = machine.files, read_other(machine.files, redis_slot)
    if not can_import(files, importer):
        return Moved(reason=CANNOT_IMPORT)
    _describe_sessions(files, redis_slot, id_lines)
    order = move_order.give(machine, "take", importer, redis_slot)
    moved = move_order.await_all_moved(machine, importer, order)
    if moved.reason:
        files.write(redis_slot.path(REFUSED), "")
    return moved


def order_export(machine: Machine, redis_slot: HostSlot, id_lines: str) -> None:
    _describe_sessions(machine.files, redis_slot, id_lines)
    move_order.give(machine, "save", redis_slot, redis_slot)


def export_failure(files: Files, slot: HostSlot) -> Moved:
    """Return why the JVM that has just stopped has not exported all of its sessions, if so."""
    result = read_report(files, f"{slot.sessions_folder}/SESSIONS.count")
    if not result:
        return Moved(reason=NOT_EXPORTED.format(installed_stop_seconds(files, slot)))
    return Moved(reason=reason_in(result), code=move_order.code_in(result))


def reason_to_keep_release(files: Files, redis_slot: HostSlot) -> str:
    """Return why `redis_slot` must keep its old release, or "" if the slot can be updated.

    After a deploy, `redis_slot` may still be serving its existing sessions. The kit later restarts
    the slot with the new release, so that old code doesn't run indefinitely. This requires a new
    release that can read these sessions from Redis.
    """
    if has_flag(files, read_other(files, redis_slot), "memoryonly"):
        return LACKS_SPRING_SESSION
    is_refused = files.exists(redis_slot.path(REFUSED))
    return "the active release has refused its sessions" if is_refused else ""


def tidy_up(files: Files, layout: Layout) -> None:
    """Update the file with the server's prefixes, and delete leftovers of finished exports."""
    records = [slot.record for slot in read_slots(files, layout)]
    # A slot that uses Redis may have outdated prefixes, so prefer the other slot's prefixes.
    records.sort(key=lambda record: record.profile.in_redis)
    _write_prefixes(files, layout, next((each.prefixes for each in records if each.prefixes), ""))
    if (order := move_order.read(files, layout)) and order.phase == "save":
        move_order.forget(files, layout)
    needed = [layout.exported_sessions + record.id for record in records]
    for name in files.names(layout.shared_sessions):
        path = f"{layout.shared_sessions}/{name}"
        if path.startswith(layout.exported_sessions) and path not in needed:
            files.remove(path)


def _write_prefixes(files: Files, layout: Layout, prefixes: str) -> None:
    if prefixes:
        files.write(layout.id_prefixes, f"{prefixes}\n", 0o640, layout.app_name)
    else:
        files.remove(layout.id_prefixes)


def _describe_sessions(files: Files, redis_slot: HostSlot, id_lines: str) -> None:
    """Write the IDs of the sessions to move, and the name of their cookie, which stays."""
    layout, cookie = redis_slot.layout, move_order.cookie_of(files, redis_slot)
    files.write(layout.moved_cookie, f"{cookie}\n", 0o640, layout.app_name)
    files.write(layout.ids_to_move, id_lines, 0o640, layout.app_name)
