"""Takes, renews and releases the deploy lock on each host, and writes the audit log.

The lock belongs to a run, which is one execution of a command.
"""

import json
from collections.abc import Callable
from functools import partial

import gevent
from pyinfra.api import Host, State

from roles.agent.limits import LEASE_SECONDS, RENEW_SECONDS
from roles.engine.declared_script import Script
from roles.engine.member import Member
from roles.engine.paths import EnginePaths
from roles.engine.scripts import ScriptResult, run_script
from roles.engine.steps.interruption import INTERRUPTED, at_interruption
from roles.engine.steps.joining import join_within
from roles.engine.steps.lock import (
    HELD,
    LOST,
    Lock,
    LockAction,
    new_lock,
    now,
    read_holder,
    read_lock,
    refusal,
)
from roles.engine.steps.run import LockedRun, Outcome
from roles.engine.templates import render
from roles.engine.version import VERSION

SCRIPT_TIMEOUT = 20
LOCK_HOLDER_SCRIPT = Script("roles/engine/scripts/lock_holder.sh")
LOCK_SCRIPT = Script(
    "roles/engine/scripts/lock.sh",
    inputs="action id content gone ended lease_seconds entry rotation",
)


def render_audit_logrotate(paths: EnginePaths) -> str:
    """Render the audit log's logrotate file."""
    return render("logrotate.d/session-cluster.j2", audit_log=paths.audit_log)


def audit_entry(lock: Lock, what: str, failure: str | None = None, **details: object) -> str:
    outcome = "succeeded" if failure is None else f"failed: {failure}"
    return json.dumps(
        {
            **{"time": now(), "who": lock.holder, "kit_version": VERSION, "what": what},
            **details,
            "outcome": outcome,
        }
    )


def lock_script(
    host: Host,
    paths: EnginePaths,
    lock: Lock,
    action: LockAction,
    entry: str = "",
    abandoned: str = "",
    ended: str = "",
) -> ScriptResult:
    """Run lock.sh on a host.

    `entry` is a line for the audit log. `abandoned` is the ID of a dead run's lock, which may be
    taken over. `ended` is the path of a marker file to delete when the lock is released.
    """
    variables = {
        "action": action,
        "id": lock.id,
        "content": lock.text(),
        "gone": abandoned,
        "ended": ended,
        "lease_seconds": str(LEASE_SECONDS),
        "entry": entry,
        "rotation": render_audit_logrotate(paths),
    }
    return run_script(host, LOCK_SCRIPT, {**paths.variables, **variables}, timeout=SCRIPT_TIMEOUT)


class HeldLocks:
    """The deploy locks that one run has taken, each of which is renewed in the background."""

    def __init__(self, run: LockedRun) -> None:
        self.run = run
        self.lock: Lock = new_lock(run.description, run.lease.id)
        self._taken: list[Member] = []
        self._released = False
        self._releasing: list[gevent.Greenlet[..., ScriptResult]] = []

    def take(self, member: Member, abandoned: str) -> ScriptResult:
        """Take a host's lock. `abandoned` is the ID of a dead run's lock that may be replaced."""
        result = self._script(member, LockAction.TAKE, abandoned=abandoned)
        if result.succeeded:
            self._taken.append(member)
            self.run.lease.renew(member.name)
            gevent.spawn(self._renew, member)
            for begin in self.run.at_begin if len(self._taken) == 1 else ():
                begin()
        return result

    def release(self, state: State, failure: str | None = None) -> None:
        """Release every host's lock, and write the audit log if something changed or failed.

        Hosts that don't respond within SCRIPT_TIMEOUT are skipped.
        """
        if self._released:
            return
        self._released = True
        entry = self._entry(failure) if failure or _changed(state) else ""
        # A rollout (the update of the app servers) ends in success, or in a failure that the kit
        # handles, for example by rolling back. Only a handled failure sets `run.failure`.
        # Any other failure may have left the rollout unfinished.
        rollout_ended = failure is None or self.run.failure is not None
        # The marker file `moved` shows that the rollout has updated a server. The next run needs
        # these files after an unfinished rollout, so delete them only if the rollout has ended.
        ended = self.run.paths.moved if rollout_ended and self.run.command.changes_revision else ""
        self._begin_release(entry, ended)
        join_within(self._releasing, SCRIPT_TIMEOUT)
        if self._taken or not failure:
            self._end(Outcome(self.lock, failure, changed_or_failed=bool(entry)))

    def give_up(self) -> None:
        """Release the locks after an interruption such as Ctrl-C.

        After an interrupted JVM restart, a host recovers by itself only once its deploy lock is
        free. Releasing the lock lets the recovery start without waiting for the lock to expire.

        The marker files named `moved` are kept. They tell the next run which servers were updated.
        """
        if self._taken and not self._released:
            self._released = True
            self._begin_release(self._entry(INTERRUPTED), ended="")
            # Don't wait for the release first, because one host may use up the remaining seconds.
            self._end(Outcome(self.lock, INTERRUPTED, changed_or_failed=True))
        gevent.joinall(self._releasing)

    def _end(self, outcome: Outcome) -> None:
        for handle in self.run.at_end:
            handle(outcome)

    def _begin_release(self, entry: str, ended: str) -> None:
        self._releasing = [
            gevent.spawn(self._script, member, LockAction.RELEASE, entry, ended=ended)
            for member in self._taken
        ]

    def _renew(self, member: Member) -> None:
        # One greenlet per host, so that an unresponsive host doesn't delay the others.
        while True:
            gevent.sleep(RENEW_SECONDS)
            if self._released:
                return
            answer = self._script(member, LockAction.RENEW)
            if answer.succeeded:
                self.run.lease.renew(member.name)
            elif LOST in answer.lines:
                self.run.lease.lose(member.name)

    def _entry(self, failure: str | None) -> str:
        details = {"began": self.lock.since, **self.run.audit(has_succeeded=failure is None)}
        return audit_entry(self.lock, self.run.command.work, failure, **details)

    def _script(
        self,
        member: Member,
        action: LockAction,
        entry: str = "",
        abandoned: str = "",
        ended: str = "",
    ) -> ScriptResult:
        host = self.run.host(member)
        return lock_script(host, self.run.paths, self.lock, action, entry, abandoned, ended)


def _changed(state: State) -> bool:
    metas = [
        data.operation_meta for operations in state.ops.values() for data in operations.values()
    ]
    return any(meta.is_complete() and meta.did_change() for meta in metas)


def under_own_lock(
    host: Host, paths: EnginePaths, what: str, work: Callable[[Lock], ScriptResult]
) -> ScriptResult:
    """Take one host's deploy lock, call `work`, release the lock, and write the audit log.

    This is for commands without a `LockedRun`, such as `retire`. If another run holds the lock,
    `work` is not called.

    The deploy lock isn't renewed, so it may expire during `work`, and another run may take it. Even
    then, two scripts can't change the host at the same time. Each script that changes a host first
    takes a separate lock with flock.
    """
    lock = new_lock(f"{what} of {paths.app_name}")
    taken = lock_script(
        host, paths, lock, LockAction.TAKE, abandoned=_abandoned_lock_id(host, paths)
    )
    if not taken.succeeded:
        other = read_lock(next(iter(taken.lines), "").removeprefix(HELD))
        return ScriptResult(False, [refusal(other)] if other else taken.lines, refused=True)
    held = [lock]

    def release(failure: str | None) -> None:
        if held:
            entry = audit_entry(held.pop(), what, failure)
            lock_script(host, paths, lock, LockAction.RELEASE, entry)

    at_interruption(partial(release, INTERRUPTED))
    result = work(lock)
    release(None if result.succeeded else " / ".join(result.lines))
    return result


def _abandoned_lock_id(host: Host, paths: EnginePaths) -> str:
    answer = run_script(host, LOCK_HOLDER_SCRIPT, paths.variables, timeout=SCRIPT_TIMEOUT)
    found = read_holder(answer.lines)
    return found.lock.id if found.lock and not found.holder else ""
