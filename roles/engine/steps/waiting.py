"""Waits until no other run (execution of a command) holds the deploy lock, and takes the lock."""

import time
from collections.abc import Callable, Iterable, Mapping
from math import ceil

import gevent
from gevent import Greenlet, spawn
from pyinfra import logger

from roles.engine.errors import RefusedError
from roles.engine.facts import lines_after
from roles.engine.member import Member
from roles.engine.scripts import ScriptResult
from roles.engine.steps.held_locks import LOCK_HOLDER_SCRIPT, SCRIPT_TIMEOUT, HeldLocks
from roles.engine.steps.lock import HELD, Lock, is_abandoned, read_holder, read_lock
from roles.engine.steps.run import LockedRun

LOCK_POLL_SECONDS = 1


class LockTimeout:
    """Limits how long a run waits for the deploy lock, counted from the first call of `wait`.

    A run may wait for several hosts, and may wait both before and after it plans its changes. All
    of these waits share one deadline.
    """

    def __init__(self, seconds: int) -> None:
        self.seconds = seconds
        # How many seconds the run waited before it gave up; 0 if the run hasn't timed out.
        self.timed_out_after = 0
        self._until: float | None = None
        self._logged = set[str]()

    def wait(self, lock: Lock) -> bool:
        """Sleep for one polling interval, or return False on timeout. Logs each holder once."""
        now = time.monotonic()
        if self._until is None:
            self._until = now + self.seconds
        left = self._until - now
        if left <= 0:
            self.timed_out_after = self.seconds
            return False
        if lock.id not in self._logged:
            self._logged.add(lock.id)
            logger.info(
                f"    Waiting for the deploy lock, held by {lock.sentence()}, "
                f"for {ceil(left)} s at most."
            )
        gevent.sleep(min(LOCK_POLL_SECONDS, left))
        return True


def _found_holder(run: LockedRun, member: Member) -> Lock | None:
    try:
        return run.found_lock(member).holder
    except RefusedError:
        return None


def current_holder(run: LockedRun, member: Member) -> Lock | None:
    """Return a host's lock if its holder is alive, else None.

    Only the lock is read, which is cheaper than reading all of the host's facts. The result is also
    None if the host doesn't respond. The next read of the host's facts reports that error.
    """
    return read_holder(run.ask(member, LOCK_HOLDER_SCRIPT, timeout=SCRIPT_TIMEOUT).lines).holder


def _holders(
    run: LockedRun, members: Iterable[Member], query: Callable[[LockedRun, Member], Lock | None]
) -> dict[Member, Lock]:
    queries = {member: gevent.spawn(query, run, member) for member in members}
    return {member: lock for member, answer in queries.items() if (lock := answer.get())}


def wait_until_free(run: LockedRun, waiting: LockTimeout) -> None:
    """Wait until all locks are free or the timeout expires. After a wait, discard cached facts."""
    while held := _holders(run, run.members, _found_holder):
        while held and waiting.wait(next(iter(held.values()))):
            held = _holders(run, held, current_holder)
        for member in run.members:
            run.forget(member)
        if held:
            return


class LockAcquirer:
    """Takes a run's deploy locks, always starting with the first host in `run.members`.

    Concurrent runs would block each other if each of them locked some of the hosts. So a run must
    hold the first host's lock before it locks any other host.
    """

    def __init__(
        self, run: LockedRun, held: HeldLocks, waiting: LockTimeout, abandoned: Mapping[str, str]
    ) -> None:
        self.run, self.held, self.waiting, self.abandoned = run, held, waiting, abandoned
        # Whether this run had to wait for another run, in which case its plan may be outdated.
        self.waited = False
        self._first: Greenlet[..., ScriptResult] | None = None

    def take(self, member: Member) -> ScriptResult | None:
        """Take a host's lock, after the first host's lock has been taken.

        If locking the first host failed, return that failure for the first host, and None for every
        other host.
        """
        first = self.run.members[0]
        if self._first is None:
            # Lock the first host now, even if `member` is another host. Waiting for pyinfra to call
            # `take(first)` could deadlock, because the waiting hosts could fill pyinfra's pool.
            self._first = spawn(self._take, first)
        result = self._first.get()
        if member == first:
            return result
        return self._take(member) if result.succeeded else None

    def _take(self, member: Member) -> ScriptResult:
        result = self.held.take(member, self.abandoned.get(member.name, ""))
        while (lock := _holder(result)) and self.waiting.wait(lock):
            self.waited = True
            result = self.held.take(member, lock.id if is_abandoned(lock, age=0) else "")
        return result


def _holder(result: ScriptResult) -> Lock | None:
    """Return the lock of another run, as lock.sh printed it."""
    held = lines_after(HELD, result.lines)
    return read_lock(held[0]) if held else None
