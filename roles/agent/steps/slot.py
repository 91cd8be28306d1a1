"""Carries out one action of a rollout on a slot (the blue or green JVM of an app server).

session_cluster/rollout/runner.py requests the actions. The results are printed as `key value`
lines.
"""

import re
from typing import NamedTuple, NoReturn

from roles.agent.limits import LET_GO_SECONDS
from roles.agent.machine.errors import FailedError
from roles.agent.machine.machine import Machine
from roles.agent.slots import changes, handover, into_redis, out_of_redis
from roles.agent.slots.candidate import (
    CurrentRedisAccess,
    NewRevision,
    copy_kept_revision,
    write_migrations,
    write_new_revision,
)
from roles.agent.slots.counts import count_remaining_sessions
from roles.agent.slots.description import broken_hooks, read_description, reported_cookie
from roles.agent.slots.layout import Layout
from roles.agent.slots.move_order import Moved
from roles.agent.slots.readiness import Readiness, await_readiness, probe
from roles.agent.slots.reasons import Code
from roles.agent.slots.revisions import (
    has_intact_revision,
    keep_as_healthy,
    remove_old,
    remove_unused_releases,
)
from roles.agent.slots.saved_sessions import outcome, saved_count, saved_counts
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
    # True if the actions `start`, `accept` and `stop` must fail rather than lose sessions. The flag
    # itself drains nothing. The caller decides what to do after such a failure.
    can_drain: bool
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
    keep_releases: int
    # The action `log` prints the JVM's log, starting this many seconds before the action began.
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
) -> None:
    slot = read_slot(machine.files, layout, order.name)
    machine.files.remove(slot.runtime(".full"))
    getattr(Actions(machine, slot, order, checks, new, redis), order.action)()


class Actions:
    """Each public method is an action, and raises FailedError if the action fails."""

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
        self._began = machine.clock.now()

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
        if order.desired_state == "draining" and order.profile.in_redis and order.can_drain:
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
            slot = changes.accept(machine, slot)
        if cookie := machine.files.line(f"{slot.files}/cookie"):
            machine.say(f"cookie {cookie}")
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
        self._say_sessions()

    def drain(self) -> None:
        if self._slot.state == "draining":
            until, run = self._order.until, self._order.lock_id
            record = self._slot.record._replace(until=until, is_past=False, drained_by=run)
            save_slot_record(self._machine.files, self._slot, record)
            self._restart_supervisor()

    def offer(self) -> None:
        if reason := handover.offer(self._machine, self._slot):
            raise FailedError(f"failure {reason}")

    def withdraw(self) -> None:
        handover.withdraw(self._machine.files, self._slot)

    def share(self) -> None:
        if reason := handover.share(self._machine, self._slot):
            raise FailedError(f"failure {reason}")

    def try_move(self) -> None:
        tried = into_redis.try_sample(self._machine, self._slot)
        if tried.reason:
            self._refuse_swap(tried)

    def try_redis(self) -> None:
        """Fail if this slot's serializer can't store what the old JVMs' sessions contain."""
        if into_redis.uses_java_serialization(self._machine.files, self._slot):
            if self._order.redis_fault:
                self._refuse_swap(
                    Moved(reason=self._order.redis_fault, is_fault=True, code=Code.CLASS_OBSTACLE)
                )
            return
        tried = into_redis.try_without_moving(self._machine, self._slot)
        if tried.is_fault:
            self._refuse_swap(tried)
        if tried.reason:
            self._machine.say(f"cause {UNTESTED}, because {tried.reason}")

    def move(self) -> None:
        moved = into_redis.move(self._machine, self._slot)
        self._machine.say(f"moved {moved.sessions}" if moved.is_counted else "uncounted yes")
        self._require_all_moved(moved)

    def assign(self) -> None:
        prefixes, families = self._order.prefixes, self._order.families
        if reason := out_of_redis.assign(self._machine, self._slot, prefixes, families):
            raise FailedError(f"failure {reason}")

    def move_out(self) -> None:
        machine, importer = self._machine, read_other(self._machine.files, self._slot)
        process = machine.systemd.main_process(importer.unit)
        moved = out_of_redis.move(machine, self._slot, self._order.id_lines)
        machine.say(f"imported {moved.sessions}")
        if machine.systemd.main_process(importer.unit) != process:
            machine.say("crashed yes")
        self._require_all_moved(moved)

    def stop(self) -> None:
        machine, slot = self._machine, self._slot
        is_shared = handover.is_shared(machine.files, slot)
        ending = None if is_shared else count_remaining_sessions(machine, slot).real
        if is_shared and self._order.can_drain:
            self._let_go()
        moved = changes.empty(machine, slot)
        if ending is not None:
            machine.say(f"sessions 0 {ending}")
        elif is_shared and moved:
            machine.say(f"sessions {moved.kept} {moved.lost}")
        elif is_shared:
            # The other slot is down, so it can't take over the stopped slot's sessions yet. The
            # supervisor service completes the handover when the other slot is running again.
            self._restart_supervisor()

    def log(self) -> None:
        since = int(self._began) - self._order.seconds
        for line in self._machine.systemd.log(self._slot.unit, since)[-MOST_LOG_LINES:]:
            self._machine.say(f"log {line}")

    def _refuse_swap(self, result: Moved) -> NoReturn:
        self._machine.say("unfit yes")
        self._machine.say(f"code {result.code.name}")
        if result.is_fault:
            self._machine.say("breaks yes")
        raise FailedError(f"failure {result.reason}")

    def _require_all_moved(self, moved: Moved) -> None:
        if moved.staying or moved.reason:
            self._restart_supervisor()
            raise FailedError(f"failure {moved.reason or HAVE_OPEN_REQUESTS}")

    def _require_release_for_redis(self) -> None:
        """Fail if the new release can't read this draining slot's sessions from Redis.

        A draining slot serves only its existing visitors. The kit eventually restarts the slot with
        the new release, so that old code doesn't run forever. If that release lacks Spring Session,
        for example, the visitors would lose their sessions. Failing keeps the old JVM running.
        """
        if reason := out_of_redis.reason_to_keep_release(self._machine.files, self._slot):
            self._machine.say("unloadable yes")
            self._machine.say(f"cause {reason}")
            self._fail(f"start: {reason}")

    def _require_export(self) -> None:
        export = out_of_redis.export_failure(self._machine.files, self._slot)
        if not export.reason:
            return
        if self._order.can_drain:
            self._refuse_swap(export)
        self._machine.say(f"cause not all sessions have left Redis, because {export.reason}")

    def _accept_with_saved_sessions(self) -> HostSlot:
        """Move the sessions that the old JVM saved to disk into Redis, and accept the new JVM.

        Both steps are in one action, so that no rollback comes between them. A rollback after the
        move would load the saved sessions into memory again, although they are already in Redis.
        """
        machine, slot = self._machine, self._slot
        moved = into_redis.load(
            machine, read_slot(machine.files, slot.layout, slot.name, "candidate")
        )
        if moved.reason and self._order.can_drain:
            self._refuse_swap(moved)
        saved, damaged = saved_counts(machine.files, slot)
        slot = changes.accept(machine, slot)
        if moved.reason:
            machine.say(f"sessions 0 {saved}")
        else:
            into_redis.keep_copies(machine.files, slot.layout)
            machine.say(f"sessions {max(moved.sessions - damaged, 0)} {damaged}")
        return slot

    def _let_go(self) -> None:
        """Tell the slot to leave its sessions to the other JVM, and fail if any sessions remain.

        If sessions remain, the supervisor service stops the slot later, when the slot has none.
        """
        left = handover.let_go(self._machine, self._slot, LET_GO_SECONDS)
        if left.sessions:
            self._restart_supervisor()
            self._machine.say(f"staying {left.sessions}")
            if not left.reason:
                self._machine.say(f"code {Code.OPEN_REQUESTS.name}")
            raise FailedError(f"failure {left.reason or HAVE_OPEN_REQUESTS}")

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
            remove_unused_releases(files, slot.layout, self._new.release)
        elif has_intact_revision(self._machine, slot.layout, revision):
            address = self._checks.url_address.strip("[]")
            copy_kept_revision(files, slot.layout, revision, folder, self._redis, address)
        else:
            self._fail(f"start: revision {revision} is missing or incomplete on this server")
        return folder

    def _start(self, candidate: HostSlot) -> None:
        machine = self._machine
        must_load = saved_count(machine.files, candidate) if self._order.can_drain else 0
        self._began = machine.clock.now()
        failure = changes.start(machine, candidate, self._checks, must_load)
        started = machine.clock.now()
        if not failure:
            changes.set_oom_score(machine, candidate, changes.OOM_SCORE_KILL_FIRST)
            failure = await_readiness(machine, candidate, self._checks)
        ready = machine.clock.now()
        if machine.files.exists(f"{candidate.files}/migrations"):
            for line in self._logged(self._order.migration_lines):
                machine.say(f"migration {line}")
        if failure:
            self._say_start_failure_causes()
            self._fail(failure)
        machine.say(f"times {self._began} {started} {ready}")
        if app := read_description(machine.files, candidate):
            machine.say(f"server {app.server}")
            machine.say(f"store {app.sessions}")
            if cookie := reported_cookie(machine.files, candidate):
                machine.say(f"cookie {cookie}")
            for location in app.locations:
                machine.say(f"location {location}")
            for hook in broken_hooks(machine.files, candidate):
                machine.say(f"broken_hook {hook}")
        if not self._order.takes_saved:
            self._say_sessions()

    def _say_start_failure_causes(self) -> None:
        """Print the causes of a failed start that a different kind of rollout might avoid.

        `conflict` means that the two JVMs can't run side by side. `unloadable` means that the new
        release can't load the saved sessions.
        """
        for line in self._logged(CONFLICTS)[:1]:
            self._machine.say(f"conflict {line}")
        if self._machine.files.exists(self._slot.runtime(".full")):
            self._machine.say("conflict the host ran short of memory")
        if self._logged(UNLOADABLE):
            self._machine.say("unloadable yes")
            self._say_why_not_loaded()

    def _say_why_not_loaded(self) -> None:
        for cause in re.findall(NOT_LOADED, "\n".join(self._logged(NOT_LOADED)))[:1]:
            self._machine.say(f"cause {cause}")

    def _logged(self, pattern: str) -> list[str]:
        lines = self._machine.systemd.log(self._slot.unit, self._began)
        return [line for line in lines if re.search(pattern, line)]

    def _say_sessions(self) -> None:
        if sessions := outcome(self._machine, self._slot):
            self._machine.say(f"sessions {sessions.kept} {sessions.lost}")
            if sessions.lost:
                self._say_why_not_loaded()

    def _restart_supervisor(self) -> None:
        self._machine.systemd.restart(self._slot.layout.supervisor_unit, wait=False)

    def _fail(self, failure: str) -> NoReturn:
        self._machine.say(f"failed_after {int(self._machine.clock.now() - self._began)}")
        self.log()
        raise FailedError(f"failure {failure}")
