"""The supervisor service's decisions about an app server's slots (its blue and green JVM).

The supervisor stops or restarts a draining slot, which serves only its existing sessions. The
supervisor also rolls back a restart left unfinished by a run (one execution of a kit command).
"""

from collections.abc import Callable
from typing import NamedTuple

from roles.agent.deploy_lock import has_live_run, is_alive
from roles.agent.limits import EARLIEST_RESTART, LATEST_RESTART, MIN_AVAILABLE_MB, NO_STOP_SECONDS
from roles.agent.machine.machine import Machine
from roles.agent.slots import accounts, changes, handover, move_order
from roles.agent.slots.counts import Counts, count_sessions
from roles.agent.slots.inspection import inspect_sessions
from roles.agent.slots.installing import install_slot
from roles.agent.slots.linger import reason_to_keep_release
from roles.agent.slots.migrating import await_migration
from roles.agent.slots.readiness import Readiness, await_readiness
from roles.agent.slots.reported import read_reported
from roles.agent.slots.saved_sessions import outcome, saved_count
from roles.agent.slots.slot import HostSlot, is_standby, is_suspended, read_other, save_slot_record


class Supervisor(NamedTuple):
    """Acts on the slots. `idle_seconds` returns how long a port has had no visitor traffic."""

    machine: Machine
    checks: Readiness
    session_seconds: int
    idle_seconds: Callable[[int], float]

    def end_bad_candidate(self, slot: HostSlot) -> None:
        """Kill the slot's candidate (a new JVM that hasn't passed its health checks), if needed.

        The candidate is killed if the run that started it has died. It is also killed if the host
        is short of memory while both the candidate and the active JVM are up.

        The kill waits for a running migration, and so does the supervisor's other work. An old
        release that started now would fail at the migration's lock, and lose its saved sessions.

        Call this method without the step lock, which serializes changes to the host. A deploy may
        hold that lock for the candidate's whole start-up, so waiting would delay the kill too long.
        """
        files = self.machine.files
        if not files.exists(slot.path("candidate")):
            return
        if not (self._is_one_jvm_too_many(slot) or self._is_abandoned(slot)):
            return
        await_migration(self.machine, slot, self.checks.readiness_timeout)
        # Ask again, because the memory or the run may be back after a long migration.
        if self._is_one_jvm_too_many(slot):
            files.write(slot.runtime(".full"), "")
            changes.kill_candidate(self.machine, slot)
        elif self._is_abandoned(slot):
            changes.kill_candidate(self.machine, slot)

    def look_at(self, slot: HostSlot) -> bool:
        """Do a slot's pending work, under the step lock; return whether to check the slot again."""
        if is_suspended(self.machine.files, slot):
            if self._is_abandoned(slot):
                self._revert(slot, "the run that changed it has ended")
            return True
        if handover.read_order(self.machine.files, slot.layout).ids == (slot.record.id,):
            if moved := handover.conclude(self.machine, slot.layout):
                self.note_lost(slot, moved.lost)
            return True
        is_timed = slot.record.until or handover.is_leaving(self.machine.files, slot)
        if slot.state == "draining" and is_timed:
            self._supervise_draining(slot)
            return True
        return False

    def restart(self, slot: HostSlot, reason: str) -> None:
        """Restart a slot, saving and reloading its sessions."""
        changes.suspend(self.machine, slot, "supervisor")
        self._revert(slot, reason)

    def _supervise_draining(self, slot: HostSlot) -> None:
        machine, files = self.machine, self.machine.files
        own_timeout = read_reported(files, slot).session_seconds
        is_idle = self.idle_seconds(slot.record.port) >= (self.session_seconds or own_timeout)
        counts = count_sessions(machine, slot)
        seconds_overdue = int(machine.clock.now()) - slot.record.until
        other, is_shared = read_other(files, slot), handover.is_shared(files, slot)
        is_unused = is_shared or is_standby(files, slot)
        is_run_active = has_live_run(machine, slot.layout.lock_file)
        if self._is_short_of_memory() and not is_suspended(files, other):
            lost = 0 if is_unused else counts.real
            try:
                self.note_lost(slot, lost)
            finally:
                # A full disk must not prevent the stop.
                self._stop(slot, "stops, because the host is short of memory", lost)
        elif is_unused:
            if not is_run_active and (not is_shared or self._has_let_go(slot, other)):
                self._stop(slot, "stops, because the run that kept it for a rollback has ended")
        elif EARLIEST_RESTART <= seconds_overdue <= LATEST_RESTART and not slot.record.is_past:
            # The drain time has just ended, so restart the slot with the active release.
            #
            # Skip the restart while a later run, such as the next deploy, is in progress. That run
            # has based its plan on the slot's current state. The run that began the drain
            # (`drained_by`) scheduled this restart itself, and so doesn't block it.
            if not is_run_active or is_alive(
                machine, slot.layout.lock_file, slot.record.drained_by
            ):
                self._move_to_active_revision(slot)
        # Stop a slot that has no sessions left, except at these times:
        # - Near the drain deadline. The load balancers would mistake the stop for the scheduled
        #   restart, and delay requests while waiting for the JVM to return.
        # - During a run, because the run may still make this slot active again.
        # - While the slot forwards visitors whose sessions have moved into Redis. nginx routes them
        #   here until the next run, and Tomcat resets connections that arrive as its port closes.
        elif (
            abs(seconds_overdue) > NO_STOP_SECONDS
            and not is_run_active
            and (is_idle or not move_order.is_for(files, slot))
            and (has_no_session(counts, is_idle) or self._can_end_missed_linger(slot, counts))
        ):
            self._stop(slot, "has no sessions left, and stops")

    def _has_let_go(self, slot: HostSlot, active: HostSlot) -> bool:
        """Tell the draining slot to move its sessions to `active`; return whether all have moved.

        If the active slot is down, only return False. The draining slot must then keep serving.
        """
        return self._serves(active) and not handover.let_go(self.machine, slot).sessions

    def _move_to_active_revision(self, slot: HostSlot) -> None:
        """Restart a draining slot with the active release and settings, after its drain time.

        The `linger` setting gives the drain time. The load balancers know the same deadline, and
        delay the slot's requests during the restart.
        """
        machine, files = self.machine, self.machine.files
        slot = save_slot_record(files, slot, slot.record._replace(is_past=True))
        newer = read_other(files, slot).record.revision
        if newer == slot.record.revision:
            return
        if reason := self._reason_against_restart(slot):
            machine.say(f"{slot.name} keeps its release, because {reason}")
            return
        folder = slot.path(".next")
        changes.suspend(machine, slot, "supervisor")
        changes.copy_active_revision(files, slot, folder)
        slot = changes.begin_candidate(files, slot, folder, slot.record._replace(revision=newer))
        failure = changes.start(machine, slot, self.checks, saved_count(files, slot))
        failure = failure or await_readiness(machine, slot, self.checks)
        # Roll back only if the new JVM's port is closed. A JVM with an open port is kept even if it
        # has failed the readiness check, because requests may already have changed its sessions. A
        # rollback would reload the sessions saved before the restart, and lose those changes.
        if not machine.network.listens(slot.record.port):
            self._revert(slot, failure)
            return
        lost = accounts.loss_in_restart(machine, slot, accounts.uncounted_loss(machine, slot))
        slot = changes.accept(machine, slot, lost)
        install_slot(files, slot)
        changes.set_oom_score(machine, slot, changes.OOM_SCORE_KILL_FIRST)
        machine.say(f"{slot.name} continues with {newer}")
        self._note_outcome(slot)

    def _reason_against_restart(self, slot: HostSlot) -> str:
        machine = self.machine
        reason = reason_to_keep_release(machine.files, slot, count_sessions(machine, slot))
        if reason or not slot.record.profile.saves_sessions:
            return reason
        counts = inspect_sessions(machine, slot)
        if reason := reason_to_keep_release(machine.files, slot, counts):
            return reason
        is_too_late = int(machine.clock.now()) - slot.record.until > LATEST_RESTART
        if counts.unchecked or is_too_late:
            return "its sessions could not be inspected in time"
        return ""

    def _can_end_missed_linger(self, slot: HostSlot, counts: Counts) -> bool:
        """Return whether a stop can make up for a restart that a run or a reboot has prevented.

        After the drain deadline, the load balancers no longer hold requests for a restart.
        """
        is_missed = self.machine.clock.now() > slot.record.until and not slot.record.is_past
        is_empty = slot.record.profile.saves_sessions and counts.real == 0
        return (
            is_missed and is_empty and not reason_to_keep_release(self.machine.files, slot, counts)
        )

    def _revert(self, slot: HostSlot, reason: str) -> None:
        self.machine.say(f"{slot.name} returns to its checked revision: {reason}")
        if failure := changes.revert(self.machine, slot, self.checks):
            self.machine.say(f"{slot.name}: {failure}")
        self._note_outcome(slot)

    def _stop(self, slot: HostSlot, message: str, lost: int | None = 0) -> None:
        self.machine.say(f"{slot.name} {message}")
        if moved := changes.empty(self.machine, slot, lost):
            self.note_lost(slot, moved.lost)

    def _note_outcome(self, slot: HostSlot) -> None:
        if sessions := outcome(self.machine, slot):
            self.note_lost(slot, sessions.lost)
        elif slot.record.profile.saves_sessions:
            self.note_lost(slot, None)

    def note_lost(self, slot: HostSlot, count: int | None) -> None:
        if count != 0:
            self.machine.say(f"{slot.name}: sessions lost: {count or 'unknown'}")
            self.machine.files.write(slot.path("lost"), f"{count or 'unknown'}\n")

    def _serves(self, slot: HostSlot) -> bool:
        listens = self.machine.network.listens(slot.record.port)
        return listens and not is_suspended(self.machine.files, slot)

    def _is_abandoned(self, slot: HostSlot) -> bool:
        owner = self.machine.files.line(slot.path("suspended"))
        return bool(owner) and not is_alive(self.machine, slot.layout.lock_file, owner)

    def _is_one_jvm_too_many(self, slot: HostSlot) -> bool:
        is_second_jvm = slot.state == "empty" and self.machine.files.exists(slot.layout.active_link)
        return is_second_jvm and self._is_short_of_memory()

    def _is_short_of_memory(self) -> bool:
        return self.machine.processes.available_mb() < MIN_AVAILABLE_MB


def has_no_session(counts: Counts, is_idle: bool) -> bool:
    # Tomcat's session count (`counts.live`) is also zero if the app stores its sessions elsewhere.
    # So the slot counts as empty only in these two cases:
    # - The count is zero or unknown, and the slot has been idle for a whole session timeout.
    # - The count is zero, and a Tomcat session has expired earlier. The expiry shows that the app
    #   does use Tomcat's sessions.
    return not counts.live and (is_idle or (counts.live == 0 and bool(counts.expired)))
