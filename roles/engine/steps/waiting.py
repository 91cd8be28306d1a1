"""Waits for the deploy lock and takes it, on the first host first."""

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
from roles.engine.steps.holding import SCRIPT_TIMEOUT, Holding
from roles.engine.steps.lock import HELD, Lock, is_abandoned, read_holder, read_lock
from roles.engine.steps.run import LockedRun

LOOK_SECONDS = 1


class Waiting:
    """The time that a run waits for others, shared by all its hosts and both of its stages."""

    def __init__(self, seconds: int) -> None:
        self.seconds = seconds
        # 0 until the time is over.
        self.timed_out_after = 0
        self._until: float | None = None
        self._logged = set[str]()

    def wait(self, lock: Lock) -> bool:
        """Wait a moment, and log each holder once; return False when the time is over."""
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
        gevent.sleep(min(LOOK_SECONDS, left))
        return True


def _found_holder(run: LockedRun, member: Member) -> Lock | None:
    try:
        return run.found_lock(member).holder
    except RefusedError:
        return None


def current_holder(run: LockedRun, member: Member) -> Lock | None:
    """Query a host's lock, which is cheaper than all its facts every second.

    Also None if the host doesn't respond: reading its facts reports why.
    """
    return read_holder(run.ask(member, "lock_holder", timeout=SCRIPT_TIMEOUT).lines).holder


def _holders(
    run: LockedRun, members: Iterable[Member], query: Callable[[LockedRun, Member], Lock | None]
) -> dict[Member, Lock]:
    queries = {member: gevent.spawn(query, run, member) for member in members}
    return {member: lock for member, answer in queries.items() if (lock := answer.get())}


def wait_until_free(run: LockedRun, waiting: Waiting) -> None:
    """Wait while another run holds a host's lock, then have the hosts read again."""
    while held := _holders(run, run.members, _found_holder):
        while held and waiting.wait(next(iter(held.values()))):
            held = _holders(run, held, current_holder)
        for member in run.members:
            run.forget(member)
        if held:
            return


class Taking:
    """Takes a run's lock on the first host before the others.

    Otherwise several runs that start at once could each hold some hosts, and none all of them.
    """

    def __init__(
        self, run: LockedRun, holding: Holding, waiting: Waiting, abandoned: Mapping[str, str]
    ) -> None:
        self.run, self.holding, self.waiting, self.abandoned = run, holding, waiting, abandoned
        # Whether another run had the lock meanwhile: the plan may be outdated.
        self.waited = False
        self._first: Greenlet[..., ScriptResult] | None = None

    def take(self, member: Member) -> ScriptResult | None:
        """Take a host's lock; return None if the first host's couldn't be taken."""
        first = self.run.members[0]
        if self._first is None:
            # In its own greenlet, which waits for none of pyinfra's.
            self._first = spawn(self._take, first)
        result = self._first.get()
        if member == first:
            return result
        return self._take(member) if result.succeeded else None

    def _take(self, member: Member) -> ScriptResult:
        result = self.holding.take(member, self.abandoned.get(member.name, ""))
        while (lock := _holder(result)) and self.waiting.wait(lock):
            self.waited = True
            result = self.holding.take(member, lock.id if is_abandoned(lock, age=0) else "")
        return result


def _holder(result: ScriptResult) -> Lock | None:
    """Return the lock of another run, as lock.sh printed it."""
    held = lines_after(HELD, result.lines)
    return read_lock(held[0]) if held else None
