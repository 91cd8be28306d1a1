"""Carries out one action of a rollout on a slot (the blue or green JVM of an app server).

session_cluster/rollout/runner.py requests the actions.
"""

import re
from typing import NamedTuple, NoReturn

from roles.agent.limits import LET_GO_SECONDS
from roles.agent.log_search.recent import recent_log
from roles.agent.machine.errors import FailedError
from roles.agent.machine.machine import Machine
from roles.agent.slots import (
    accounts,
    changes,
    handover,
    into_redis,
    move_order,
    out_of_redis,
    outside_logins,
)
from roles.agent.slots.candidate import (
    CurrentRedisAccess,
    NewRevision,
    adapt_to_hosts,
    copy_kept_revision,
    write_migrations,
    write_new_revision,
)
from roles.agent.slots.counts import count_remaining_sessions
from roles.agent.slots.description import (
    broken_hooks,
    has_library,
    read_description,
    reported_cookie,
    unusable_cookie,
)
from roles.agent.slots.layout import Layout
from roles.agent.slots.move_order import Moved
from roles.agent.slots.readiness import Readiness, await_readiness, probe, unguarded_actuator
from roles.agent.slots.reasons import Code
from roles.agent.slots.reply import ActionFailure, SlotReply, StartedApp
from roles.agent.slots.reported import read_reported, store_reported, unusable_start_page
from roles.agent.slots.revisions import (
    has_intact_revision,
    healthy_revision,
    keep_as_healthy,
    remove_old,
    remove_unused_releases,
)
from roles.agent.slots.saved_sessions import (
    SessionCounts,
    count_to_load,
    outcome,
    saved_counts,
)
from roles.agent.slots.schema_drops import REFUSAL, allow_drops, refusal_in
from roles.agent.slots.slot import (
    HostSlot,
    SlotRecord,
    is_suspended,
    read_other,
    read_slot,
    save_slot_record,
)
from roles.profile import Profile

# Matches log messages which show that the new JVM could not start next to the old JVM, because both
# need the same port or file, or because the host lacks the memory for both.
CONFLICTS = (
    "(?i)(port [0-9]+ was|bind.*: address|database may be) already in use|the file is locked"
    "|OverlappingFileLock|LockObtainFailed|already booted the database|insufficient memory"
    "|cannot allocate memory|OOM killer|lock acquisition failure.*checkHeartbeat"
)
UNLOADABLE = "Exception: This release cannot load the saved sessions"
# Matches the log line in which the kit's Java library explains why saved sessions weren't loaded.
# The match ends at any control character, so that the text is safe to print.
NOT_LOADED = r"session-cluster: (not all saved sessions are back, because [\w -~]{1,600})"
NOT_TAKEN = "the old JVM has ended before it had taken the sessions of a handover"
HAVE_OPEN_REQUESTS = "they have open requests there"
UNTESTED = "not all sessions were tested with the app's serializer"
MOST_LOG_LINES = 2000


class SlotOrder(NamedTuple):
    """The action to carry out, and the slot's desired state.

    `process` is the PID that the slot's JVM had when the rollout was planned.
    """

    action: str
    how: str
    lock_id: str
    name: str
    desired_state: str
    revision: str
    profile: Profile
    id: str
    families: str
    port: int
    until: int
    process: int
    # True if the actions `start`, `accept` and `stop` must fail rather than lose sessions.
    must_keep_sessions: bool
    # True if the actions `offer`, `accept` and `stop` go on with the sessions that can move.
    ends_unmovable: bool
    # True if the slot restarts to switch from in-memory sessions to Redis. The previous JVM saves
    # its sessions to disk, and the new JVM moves them into Redis.
    takes_saved: bool
    # True if the slot restarts to switch from Redis to in-memory sessions. The previous JVM exports
    # the sessions from Redis to disk, and the new JVM loads them.
    loads_exported: bool
    # For the action `try_redis`: why Java's serialization can't store the site's sessions, or "".
    redis_fault: str
    # When sessions move from Redis into memory, the app servers divide them by the first character
    # of the session ID. `prefixes` has the characters that are assigned to this server.
    prefixes: str
    # The IDs of the sessions that this server moves out of Redis, one per line.
    id_lines: str
    # The IDs that allow the next JVM to drop the schema, separated by spaces.
    allowed_ids: str
    keep_releases: int
    # The action `log` returns the JVM's log, starting this many seconds before the action began.
    seconds: int
    # A regular expression that matches the log lines about database migrations.
    migration_lines: str
    follower_unit: str
    follower_unit_file: str


def main(
    machine: Machine,
    layout: Layout,
    order: SlotOrder,
    checks: Readiness,
    new: NewRevision,
    redis: CurrentRedisAccess,
) -> SlotReply:
    slot = read_slot(machine.files, layout, order.name)
    actions = Actions(machine, slot, order, checks, new, redis)
    try:
        machine.files.remove(slot.runtime(".full"))
        getattr(actions, order.action)()
    except ActionFailedError as error:
        return actions.reply._replace(failure=error.failure)
    except (FailedError, OSError) as error:
        return actions.reply._replace(failure=ActionFailure(str(error)))
    return actions.reply


class ActionFailedError(Exception):
    """Ends an action."""

    def __init__(self, failure: ActionFailure) -> None:
        self.failure = failure


def _refuse(reason: str, code: Code = Code.OTHER) -> NoReturn:
    raise ActionFailedError(ActionFailure(reason, code, is_refusal=True))


def _refuse_swap(result: Moved) -> NoReturn:
    raise ActionFailedError(
        ActionFailure(
            result.reason, result.code, is_refusal=True, breaks_new_visitors=result.is_fault
        )
    )


class Actions:
    """Each public method is an action. `reply` collects what the action has done."""

    def __init__(
        self,
        machine: Machine,
        slot: HostSlot,
        order: SlotOrder,
        checks: Readiness,
        new: NewRevision,
        redis: CurrentRedisAccess,
    ) -> None:
        self._machine, self._slot, self._order, self._checks = machine, slot, order, checks
        self._new, self._redis = new, redis
        self._began, self.reply = machine.clock.now(), SlotReply()

    def probe(self) -> None:
        if failure := probe(self._machine, self._slot, self._checks):
            self._fail(failure)

    def suspend(self) -> None:
        # Make sure that the kit's supervisor service is running before the JVM stops. If this
        # deploy dies while the JVM is down, the supervisor rolls the slot back.
        if not self._machine.systemd.is_active(self._slot.layout.supervisor_unit):
            self._restart_supervisor()
        exported_ids = self._order.id_lines if self._order.loads_exported else None
        changes.suspend(self._machine, self._slot, self._order.lock_id, exported_ids)

    def start(self) -> None:
        machine, slot, order = self._machine, self._slot, self._order
        if (
            order.desired_state == "draining"
            and order.profile.in_redis
            and order.must_keep_sessions
        ):
            self._require_release_for_redis()
        folder = self._write_revision()
        # Stop the slot's JVM and save its sessions, unless this deploy has already done so. A
        # deploy stops the JVM earlier if a database migration would break the old release.
        if machine.files.line(slot.path("suspended")) != order.lock_id:
            self.suspend()
        if order.loads_exported:
            self._require_export()
        if not machine.systemd.is_active(slot.layout.unit):
            machine.systemd.start(slot.layout.unit, slot.unit)
        # `start_mb` records how much memory the JVM uses just after its start. Resetting the value
        # to 0 makes the kit measure it again. If the JVM is going to load saved sessions, keep the
        # previous value, because the sessions would inflate the measurement.
        start_mb = slot.record.start_mb if machine.files.exists(slot.path("saved")) else 0
        record = SlotRecord(
            order.revision, order.profile, order.id, order.port, start_mb, prefixes=order.prefixes
        )
        families = slot.record.families if order.id == slot.record.id else order.families
        record = record._replace(families=families)
        self._start(changes.begin_candidate(machine.files, slot, folder, record))

    def accept(self) -> None:
        machine, slot, order = self._machine, self._slot, self._order
        has_candidate = machine.files.exists(slot.path("candidate"))
        is_checked_jvm = has_candidate or machine.systemd.main_process(slot.unit) == order.process
        if not (is_checked_jvm and machine.systemd.is_active(slot.unit)):
            self._fail("start: the app has ended since it passed its health checks")
        if has_candidate and order.how == "deploy" and order.desired_state == "active":
            # Rewrite the revision's list of database migrations. The action `start` had to assume
            # where the JAR keeps its migrations. The new app has since reported the real locations.
            write_migrations(machine.files, slot.path("candidate"), self._new)
        if has_candidate and order.takes_saved:
            slot = self._accept_with_saved_sessions()
        elif has_candidate:
            self.reply = self.reply._replace(lost=self._loss_in_restart())
            slot = changes.accept(machine, slot, self.reply.lost)
        self.reply = self.reply._replace(
            cookie=machine.files.line(f"{slot.files}/cookie"),
            reported=read_reported(machine.files, slot),
        )
        if order.desired_state != "active":
            return
        keep_as_healthy(machine.files, changes.activate(machine, slot), order.how)
        remove_old(machine.files, slot.layout, order.keep_releases)
        # Restart the "follower" service, which makes the app reconnect after a Redis failover. The
        # service must read the Sentinels' addresses again from the newly activated slot.
        if machine.files.exists(order.follower_unit_file):
            machine.systemd.restart(order.follower_unit)

    def revert(self) -> None:
        if not is_suspended(self._machine.files, self._slot):
            return
        if failure := changes.revert(self._machine, self._slot, self._checks):
            self._fail(failure)
        self._note_sessions()

    def drain(self) -> None:
        if self._slot.state == "draining":
            until, run = self._order.until, self._order.lock_id
            record = self._slot.record._replace(until=until, is_past=False, drained_by=run)
            save_slot_record(self._machine.files, self._slot, record)
            self._restart_supervisor()

    def offer(self) -> None:
        if refusal := handover.offer(self._machine, self._slot, self._order.ends_unmovable):
            _refuse(refusal.reason, refusal.code)

    def withdraw(self) -> None:
        handover.withdraw(self._machine.files, self._slot)

    def share(self) -> None:
        if reason := handover.share(self._machine, self._slot):
            _refuse(reason)

    def require_no_sessions(self) -> None:
        if reason := outside_logins.reason_to_drain(self._machine, self._slot):
            _refuse(reason)

    def stand_by(self) -> None:
        if reason := outside_logins.stand_by(self._machine, self._slot):
            _refuse(reason)

    def try_move(self) -> None:
        tried = into_redis.try_sample(self._machine, self._slot)
        if tried.reason:
            _refuse_swap(tried)

    def try_redis(self) -> None:
        """Fail if this slot's serializer can't store what the old JVMs' sessions contain."""
        if into_redis.uses_java_serialization(self._machine.files, self._slot):
            if self._order.redis_fault:
                _refuse_swap(
                    Moved(reason=self._order.redis_fault, is_fault=True, code=Code.CLASS_OBSTACLE)
                )
            return
        tried = into_redis.try_without_moving(self._machine, self._slot)
        if tried.is_fault:
            _refuse_swap(tried)
        if tried.reason:
            self._warn(f"{UNTESTED}, because {tried.reason}")

    def move(self) -> None:
        moved = into_redis.move(self._machine, self._slot)
        if moved.reason:
            self._keep_release()
        self._require_all_moved(moved)

    def pause_move(self) -> None:
        """Make the slot keep the sessions that it has, and serve visitors without a session."""
        move_order.pause(self._machine.files, self._slot)
        self._keep_release()

    def assign(self) -> None:
        prefixes, families = self._order.prefixes, self._order.families
        if reason := out_of_redis.assign(self._machine, self._slot, prefixes, families):
            _refuse(reason)

    def move_out(self) -> None:
        self._require_all_moved(out_of_redis.move(self._machine, self._slot, self._order.id_lines))

    def stop(self) -> None:
        machine, slot = self._machine, self._slot
        if not handover.is_shared(machine.files, slot):
            self._stop_alone()
            return
        if self._order.ends_unmovable:
            handover.await_open_requests(machine, slot)
        elif self._order.must_keep_sessions:
            self._let_go()
        moved = changes.empty(machine, slot, lost=0)
        self.reply = self.reply._replace(sessions=moved, lost=moved.lost if moved else None)
        if not moved:
            # The other slot is down, so it can't take over the stopped slot's sessions yet. The
            # supervisor service completes the handover when the other slot is running again.
            self._restart_supervisor()

    def log(self) -> None:
        since = int(self._began) - self._order.seconds
        lines = recent_log(self._machine, self._slot, since)[-MOST_LOG_LINES:]
        self.reply = self.reply._replace(log=tuple(lines))

    def _stop_alone(self) -> None:
        machine, slot = self._machine, self._slot
        lost = count_remaining_sessions(machine, slot).real
        if is_suspended(machine.files, slot) and machine.files.exists(slot.path("saved")):
            lost, _ = saved_counts(machine.files, slot)
        if lost is None:
            lost = accounts.uncounted_loss(machine, slot)
        changes.empty(machine, slot, lost)
        counts = None if lost is None else SessionCounts(0, lost)
        self.reply = self.reply._replace(sessions=counts, lost=lost)

    def _loss_in_restart(self) -> int | None:
        machine, slot = self._machine, self._slot
        uncounted = None if self._order.loads_exported else accounts.uncounted_loss(machine, slot)
        return accounts.loss_in_restart(machine, slot, uncounted)

    def _keep_release(self) -> None:
        """Prevent the restart at the end of `linger`, for which no plan has announced a wait."""
        self._machine.files.write(self._slot.path(handover.REFUSED), "")

    def _require_all_moved(self, moved: Moved) -> None:
        self.reply = self.reply._replace(moved=moved.sessions if moved.is_counted else None)
        if moved.staying or moved.reason:
            self._restart_supervisor()
            _refuse(moved.reason or HAVE_OPEN_REQUESTS, moved.code)

    def _require_release_for_redis(self) -> None:
        """Fail if the new release can't read this draining slot's sessions from Redis.

        A draining slot serves only its existing visitors. The kit eventually restarts the slot with
        the new release, so that old code doesn't run forever. If that release lacks Spring Session,
        for example, the visitors would lose their sessions. Failing keeps the old JVM running.
        """
        if reason := out_of_redis.reason_to_keep_release(self._machine.files, self._slot):
            self._warn(reason)
            self._fail(f"start: {reason}", cannot_load=True)

    def _require_export(self) -> None:
        export = out_of_redis.export_failure(self._machine.files, self._slot)
        if not export.reason:
            return
        if self._order.must_keep_sessions:
            _refuse_swap(export)
        self._warn(f"not all sessions have left Redis, because {export.reason}")

    def _accept_with_saved_sessions(self) -> HostSlot:
        """Move the sessions that the old JVM saved to disk into Redis, and accept the new JVM.

        Both steps are in one action, so that no rollback comes between them. A rollback after the
        move would load the saved sessions into memory again, although they are already in Redis.
        """
        machine, slot = self._machine, self._slot
        if self._order.must_keep_sessions and handover.is_heir(machine.files, slot):
            _refuse_swap(Moved(reason=NOT_TAKEN))
        candidate = read_slot(machine.files, slot.layout, slot.name, "candidate")
        moved = into_redis.load(machine, candidate, self._order.ends_unmovable)
        if moved.reason and self._order.must_keep_sessions:
            _refuse_swap(moved)
        saved, damaged = saved_counts(machine.files, slot)
        counts = SessionCounts(min(moved.sessions, saved - damaged), damaged)
        if moved.reason:
            counts = SessionCounts(0, saved)
        elif self._order.ends_unmovable:
            counts = SessionCounts(counts.kept, saved - counts.kept)
        slot = changes.accept(machine, slot, counts.lost)
        if not moved.reason:
            into_redis.keep_copies(machine.files, slot.layout)
        self.reply = self.reply._replace(sessions=counts, lost=counts.lost)
        return slot

    def _let_go(self) -> None:
        """Tell the slot to leave its sessions to the other JVM, and fail if any sessions remain.

        If sessions remain, the supervisor service stops the slot later, when the slot has none.
        """
        left = handover.let_go(self._machine, self._slot, LET_GO_SECONDS)
        if left.sessions:
            self._restart_supervisor()
            reason = left.reason or HAVE_OPEN_REQUESTS
            code = Code.OTHER if left.reason else Code.OPEN_REQUESTS
            raise ActionFailedError(
                ActionFailure(reason, code, is_refusal=True, staying=left.sessions)
            )

    def _write_revision(self) -> str:
        """Write the next revision into a folder, and return the path.

        Call this method before stopping the old JVM, so that visitors don't wait for the writing.
        """
        files, slot, revision = self._machine.files, self._slot, self._order.revision
        folder = slot.path(".next")
        files.remove(folder)
        if self._order.desired_state == "draining":
            changes.copy_active_revision(files, slot, folder)
        elif self._order.how == "deploy":
            write_new_revision(files, folder, self._new)
            allow_drops(files, folder, self._order.allowed_ids.split())
            remove_unused_releases(files, slot.layout, self._new.release)
        elif has_intact_revision(self._machine, slot.layout, revision):
            address = self._checks.url_address.strip("[]")
            copy_kept_revision(files, slot.layout, revision, folder, self._new)
            adapt_to_hosts(files, slot.layout, folder, self._redis, address)
            # An old revision's allowance doesn't cover the data that the site has gained since. A
            # recovery and a restart only start what has just run.
            if self._order.how == "rollback" and revision != healthy_revision(files, slot.layout):
                allow_drops(files, folder, self._order.allowed_ids.split())
        else:
            self._fail(f"start: revision {revision} is missing or incomplete on this server")
        return folder

    def _start(self, candidate: HostSlot) -> None:
        machine = self._machine
        must_load = count_to_load(machine.files, candidate) if self._order.must_keep_sessions else 0
        self._began = machine.clock.now()
        failure = changes.start(machine, candidate, self._checks, must_load)
        started = machine.clock.now()
        if not failure:
            changes.set_oom_score(machine, candidate, changes.OOM_SCORE_KILL_FIRST)
            failure = await_readiness(machine, candidate, self._checks)
        store_reported(machine.files, candidate)
        # A rollback or a recovery must be able to start any revision that has run before.
        if not failure and self._order.how == "deploy":
            failure = unusable_start_page(machine.files, candidate)
            failure = failure or unusable_cookie(machine.files, candidate)
            failure = failure or unguarded_actuator(machine.files, candidate)
        ready = machine.clock.now()
        if machine.files.exists(f"{candidate.files}/migrations"):
            lines = self._logged(self._order.migration_lines)
            self.reply = self.reply._replace(migration_lines=tuple(lines))
        if failure:
            self._fail_start(failure)
        if read_other(machine.files, candidate).state == "active":
            machine.files.write(candidate.layout.side_by_side_marker, "")
        app = StartedApp(
            start_seconds=started - self._began,
            readiness_seconds=ready - started,
            description=read_description(machine.files, candidate),
            broken_hooks=tuple(broken_hooks(machine.files, candidate)),
            has_library=has_library(machine.files, candidate),
        )
        cookie = reported_cookie(machine.files, candidate)
        reported = read_reported(machine.files, candidate)
        self.reply = self.reply._replace(started=app, cookie=cookie, reported=reported)
        if not self._order.takes_saved:
            self._note_sessions()
            self.reply = self.reply._replace(lost=self._loss_in_restart())

    def _fail_start(self, reason: str) -> NoReturn:
        """Fail with the causes that a different kind of rollout might avoid."""
        if refusal := refusal_in("\n".join(self._logged(REFUSAL))):
            raise ActionFailedError(ActionFailure(f"start: {refusal}"))
        files, conflict = self._machine.files, "".join(self._logged(CONFLICTS)[:1])
        if files.exists(self._slot.runtime(".full")):
            conflict = "the host ran short of memory"
        if conflict:
            files.remove(self._slot.layout.side_by_side_marker)
        if cannot_load := bool(self._logged(UNLOADABLE)):
            self._warn_why_not_loaded()
        is_running = self._machine.systemd.is_active(self._slot.unit)
        self._fail(reason, conflict, cannot_load, Code.STILL_STARTING if is_running else Code.OTHER)

    def _warn_why_not_loaded(self) -> None:
        for cause in re.findall(NOT_LOADED, "\n".join(self._logged(NOT_LOADED)))[:1]:
            self._warn(cause)

    def _logged(self, pattern: str) -> list[str]:
        lines = self._machine.systemd.log(self._slot.unit, self._began)
        return [line for line in lines if re.search(pattern, line)]

    def _note_sessions(self) -> None:
        self.reply = self.reply._replace(sessions=outcome(self._machine, self._slot))
        if self.reply.sessions and self.reply.sessions.lost:
            self._warn_why_not_loaded()

    def _warn(self, warning: str) -> None:
        self.reply = self.reply._replace(warnings=(*self.reply.warnings, warning))

    def _restart_supervisor(self) -> None:
        self._machine.systemd.restart(self._slot.layout.supervisor_unit, wait=False)

    def _fail(
        self, reason: str, conflict: str = "", cannot_load: bool = False, code: Code = Code.OTHER
    ) -> NoReturn:
        seconds = int(self._machine.clock.now() - self._began)
        self.log()
        raise ActionFailedError(
            ActionFailure(reason, code, conflict=conflict, cannot_load=cannot_load, seconds=seconds)
        )
