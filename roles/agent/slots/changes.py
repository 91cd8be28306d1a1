"""The state transitions of a slot (the blue or green JVM), for deploys and the supervisor service.

A slot's "checked" revision (a release plus its settings) has passed the health checks. A
"candidate" revision has yet to pass them. These functions perform the transitions:

suspend, begin_candidate, start, accept    called in this order to restart with another revision
revert                                     roll an unfinished restart back to the checked revision
activate                                   make the slot active, and let the other slot drain
empty                                      stop the slot permanently

systemd must not restart a candidate that has crashed. The slot's unit therefore checks two marker
files (see the drop-in 00-slot.conf):

.unchecked    blocks starts of the unit until the candidate is accepted or rolled back, and contains
              the time of the candidate's start
.start        lets the kit's own `systemctl start` through, and is deleted right afterwards
"""

from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots import accounts, handover, move_order, out_of_redis, unreadable
from roles.agent.slots.description import reported_cookie
from roles.agent.slots.environment import with_profile_of
from roles.agent.slots.environment_file import environment_text, read_environment
from roles.agent.slots.installing import install_slot, install_stop_timeout, install_variables
from roles.agent.slots.migrating import await_migration
from roles.agent.slots.readiness import Readiness, await_readiness
from roles.agent.slots.reported import store_reported
from roles.agent.slots.resuming import discard_resumable
from roles.agent.slots.revisions import healthy_revision
from roles.agent.slots.saved_sessions import (
    SessionCounts,
    discard_saved,
    offer_saved,
    stop_and_save,
)
from roles.agent.slots.schema_drops import store_reported_drops
from roles.agent.slots.slot import (
    BYPASSED,
    HostSlot,
    SlotRecord,
    is_suspended,
    read_other,
    read_slot,
    save_slot_record,
)

# The oom_score_adj for a candidate or draining JVM. If memory runs out, the kernel kills that JVM
# rather than the active JVM.
OOM_SCORE_KILL_FIRST = 1000


def suspend(machine: Machine, slot: HostSlot, owner: str, exported_ids: str | None = None) -> None:
    """Stop a slot for a restart, and save its sessions to disk.

    `owner` identifies who restarts the slot: the ID of a deploy, or "supervisor".

    Normally the JVM saves the sessions in its memory. For a JVM that uses Redis, `exported_ids` can
    list the IDs of sessions that the JVM must move from Redis to disk.
    """
    handover.conclude(machine, slot.layout)
    # Pause any move of sessions into or out of Redis. If the candidate continued the move, it could
    # put a saved session into Redis and then fail its health checks. The rollback would reload all
    # saved sessions, so that session would exist both in memory and in Redis.
    move_order.pause(machine.files, slot)
    if not is_suspended(machine.files, slot):
        accounts.remember_jvm(machine, slot)
    machine.files.write(slot.path("suspended"), f"{owner}\n")
    machine.files.remove(slot.path("saved"))
    if exported_ids is not None:
        out_of_redis.order_export(machine, slot, exported_ids)
    if slot.state != "empty":
        stop_and_save(machine, slot)


def copy_active_revision(files: Files, slot: HostSlot, folder: str) -> None:
    """Copy the active revision into `folder`, for a restart of the draining `slot`.

    The copy keeps the draining slot's session profile (sessions in memory or in Redis).
    """
    files.copy_folder(f"{slot.layout.active_link}/checked", folder)
    active = read_environment(files, f"{folder}/environment")
    draining = read_environment(files, f"{slot.files}/environment")
    files.write(f"{folder}/environment", environment_text(with_profile_of(active, draining)))


def begin_candidate(files: Files, slot: HostSlot, folder: str, record: SlotRecord) -> HostSlot:
    """Make the revision in a folder the candidate of a suspended slot."""
    # An allowance for the healthy revision's sessions is from a release that has been rolled back.
    # Like one for the slot's previous JVM, it would hide from the checks what this JVM can't read.
    unreadable.withdraw(files, slot.layout, (healthy_revision(files, slot.layout), record.id))
    save_slot_record(files, slot._replace(files=folder), record)
    files.remove(slot.path("candidate"))
    files.move(folder, slot.path("candidate"))
    return read_slot(files, slot.layout, slot.name, "candidate")


def start(machine: Machine, slot: HostSlot, checks: Readiness, must_load: int = 0) -> str:
    """Start a suspended slot without retries; return an error message, or "" on success."""
    files = machine.files
    earlier_unit = _unit_files(files, slot)
    install_slot(files, slot, must_load)
    checked = read_slot(files, slot.layout, slot.name)
    # Load the saved sessions only if nginx will send their visitors to the new JVM. nginx does so
    # in two cases:
    # - The slot keeps its ID (`record.id`). nginx routes by a cookie that contains this ID.
    # - The old JVM exported the sessions from Redis. nginx routes such sessions by their session
    #   ID, so the slot's ID may change.
    are_for_new_jvm = checked.record.id == slot.record.id or checked.record.profile.in_redis
    offer_saved(machine, slot, are_for_new_jvm and not slot.record.profile.in_redis)
    # A reload is slow, and a rollback usually finds its unit still installed. systemd compares only
    # modification times, which can mislead it if the clock has been set back.
    if _unit_files(files, slot) != earlier_unit or machine.systemd.needs_reload(slot.unit):
        machine.systemd.reload()
    files.write(slot.runtime(".unchecked"), f"{machine.clock.now()}\n")
    files.write(slot.runtime(".start"), "")
    has_started = machine.systemd.start(slot.unit, timeout=checks.start_timeout)
    files.remove(slot.runtime(".start"))
    # After a crash, the JVM has no sessions to load, and must still start.
    install_variables(files, slot)
    if has_started:
        return ""
    return (
        f"start: systemd did not start {slot.unit} within {checks.start_timeout} s (start_timeout)"
    )


def _unit_files(files: Files, slot: HostSlot) -> tuple[str, dict[str, bytes | None]]:
    return files.text(slot.unit_file), files.tree(f"{slot.unit_file}.d")


def set_oom_score(machine: Machine, slot: HostSlot, score: int) -> None:
    machine.processes.set_oom_score(machine.systemd.main_process(slot.unit), score)


def kill_candidate(machine: Machine, slot: HostSlot) -> None:
    if machine.files.exists(slot.path("candidate")):
        machine.systemd.kill(slot.unit)


def accept(machine: Machine, slot: HostSlot, lost: int | None) -> HostSlot:
    """Make the candidate the checked revision. `lost` sessions have not survived the restart."""
    files = machine.files
    candidate = read_slot(files, slot.layout, slot.name, "candidate")
    if not candidate.record.start_mb:
        used = machine.processes.megabytes(machine.systemd.main_process(slot.unit))
        save_slot_record(files, candidate, candidate.record._replace(start_mb=used))
    # Store the name of the session cookie that the JVM has reported. nginx's configuration needs
    # the name even when no JVM is running.
    files.write(f"{candidate.files}/cookie", reported_cookie(files, candidate))
    store_reported(files, candidate)
    earlier_unit = _unit_files(files, candidate)
    install_stop_timeout(files, candidate)
    if _unit_files(files, candidate) != earlier_unit:
        machine.systemd.reload()
    store_reported_drops(files, candidate)
    files.remove(slot.path("lost"), slot.runtime(".hung"))
    if files.exists(slot.path("checked")):
        files.move(slot.path("checked"), slot.path("former"))
    files.move(slot.path("candidate"), slot.path("checked"))
    _account_for_restart(machine, candidate, lost)
    _end_suspension(files, slot)
    return read_slot(files, slot.layout, slot.name)


def activate(machine: Machine, slot: HostSlot) -> HostSlot:
    files, other = machine.files, read_other(machine.files, slot)
    handover.cancel_leave(machine, slot)
    move_order.adjust_to_active(machine, slot)
    if other.state != "empty":
        other = save_slot_record(files, other, other.record._replace(until=0, is_past=False))
        install_slot(files, other._replace(state="draining"))
        # If its JVM is still starting, this slot gets its visitors meanwhile.
        discard_resumable(files, other)
        set_oom_score(machine, other, OOM_SCORE_KILL_FIRST)
    for each in (slot, other):
        files.remove(each.path("lost"), each.path(handover.REFUSED), each.path(BYPASSED))
    files.link(slot.layout.active_link, slot.name)
    slot = save_slot_record(files, slot._replace(state="active"), slot.record._replace(until=0))
    install_slot(files, slot)
    set_oom_score(machine, slot, machine.systemd.number(slot.unit, "OOMScoreAdjust"))
    return slot


def revert(machine: Machine, slot: HostSlot, checks: Readiness) -> str:
    """Restart the checked revision with the saved sessions; return an error message, or ""."""
    await_migration(machine, slot, checks.readiness_timeout)
    kill_candidate(machine, slot)
    if machine.files.exists(slot.path("former")) and not machine.files.exists(slot.path("checked")):
        machine.files.move(slot.path("former"), slot.path("checked"))
    slot = read_slot(machine.files, slot.layout, slot.name)
    if slot.state == "empty":
        empty(machine, slot, lost=0)
        return ""
    uncounted = accounts.uncounted_loss(machine, slot)
    machine.systemd.stop(slot.unit)
    machine.files.remove(slot.path("candidate"))
    if slot.record.profile.in_redis:
        # Delete the count of saved sessions, so that sessions exported from Redis to disk aren't
        # reported as lost. The restarted JVM puts these sessions back into Redis.
        machine.files.remove(slot.path("saved"))
    start(machine, slot, checks)
    _end_suspension(machine.files, slot)
    failure = await_readiness(machine, slot, checks)
    _account_for_restart(machine, slot, accounts.loss_in_restart(machine, slot, uncounted))
    return failure


def _account_for_restart(machine: Machine, slot: HostSlot, lost: int | None) -> None:
    old, new = accounts.remembered_jvm(machine.files, slot), accounts.running_jvm(machine, slot)
    accounts.note_account(machine.files, slot, [old], lost, successor=new)


def empty(machine: Machine, slot: HostSlot, lost: int | None) -> SessionCounts | None:
    """Stop a slot permanently, which ends `lost` sessions.

    After a handover, return how many sessions the other slot has taken over, and how many it lacks.
    """
    is_shared = handover.is_shared(machine.files, slot)
    if slot.state != "empty":
        ended = [accounts.jvm_with_sessions(machine, slot)]
        # The other JVM's report also covers a crash of this slot since the handover began.
        ended += [accounts.remembered_jvm(machine.files, slot)] if is_shared else []
        # Write the account first, so that no run finds the slot stopped without one.
        accounts.note_account(machine.files, slot, ended, lost)
    if is_shared:
        # Both JVMs serve the same in-memory sessions. Stop this JVM before ending the sharing, so
        # that the session changes of its last requests still reach the other JVM.
        machine.systemd.stop(slot.unit)
        handover.leave(machine.files, slot)
    if slot.record.profile.in_redis:
        # First tell the other JVM not to forward any more requests to this slot. The other JVM
        # would otherwise mistake the stop for a restart, and make those requests wait.
        move_order.forget(machine.files, slot.layout)
    machine.files.remove(slot.path("checked"), slot.path("saved"), slot.path(handover.REFUSED))
    machine.files.remove(slot.path(BYPASSED))
    machine.systemd.stop(slot.unit)
    machine.systemd.forget_failure(slot.unit)
    move_order.forget(machine.files, slot.layout)
    _end_suspension(machine.files, slot)
    machine.files.remove(slot.sessions_folder, slot.environment, slot.properties, slot.app_files)
    moved = handover.conclude(machine, slot.layout)
    if is_shared:
        accounts.note_account(machine.files, slot, [], moved.lost if moved else None)
    return moved


def _end_suspension(files: Files, slot: HostSlot) -> None:
    discard_saved(files, slot)
    out_of_redis.tidy_up(files, slot.layout)
    marks = (slot.runtime(".unchecked"), slot.runtime(".start"))
    files.remove(slot.path("former"), slot.path("candidate"), *marks, slot.path("suspended"))
