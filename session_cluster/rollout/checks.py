"""The health checks from this machine: test visitors, the rehearsal, and the watch."""

from collections.abc import Collection, Sequence
from math import ceil
from time import monotonic

from gevent.pool import Group

from roles.engine.member import Member
from roles.lb.backends import ADOPTED
from session_cluster.cluster.old_apps import OldApp
from session_cluster.rehearsal.pages import Instance
from session_cluster.rehearsal.plan import Verdict
from session_cluster.rehearsal.steps import rehearse
from session_cluster.reports.record import record_of
from session_cluster.rollout.site import Slot
from session_cluster.rollout.slot_actions import Problem, act
from session_cluster.run.run import Run
from session_cluster.visits.health_checks import SESSIONS, Visits
from session_cluster.visits.in_redis import clear_caches
from session_cluster.visits.visitor import Visitor
from session_cluster.watch.watching import Watch
from session_cluster.watch.witness import Watched


def _watched(app: OldApp) -> Watched:
    return Watched(Member(app.member.name, app.address), ADOPTED, app.port)


class Checks:
    """The checks of one run, which rehearses once."""

    def __init__(self, run: Run) -> None:
        self.run = run
        self._prepared: dict[Slot, Visits] = {}
        self._is_broken = False
        self._verdict: Verdict | None = None

    @property
    def has_rehearsed(self) -> bool:
        return self._verdict is not None

    def _visits(self, slot: Slot) -> Visits:
        return Visits(self.run, self.run.cluster.member(slot.server), slot.port)

    def prepare(self, slot: Slot) -> None:
        """Get a session from the running release, if the next one must read it."""
        if slot in self._prepared:
            return
        visits = self._prepared[slot] = self._visits(slot)
        if self.run.facts(visits.member).sessions == slot.store == "clustered":
            visits.write_probe()

    def forget(self) -> None:
        while self._prepared:
            self._prepared.popitem()[1].forget()

    def _visit(self, slot: Slot, is_urgent: bool) -> str | None:
        is_new = slot in self._prepared
        visits = self._prepared.pop(slot, None) or self._visits(slot)
        in_redis = slot.store == self.run.decision.profile == "clustered"
        failure = visits.failed_check(in_redis, warms_up=is_new and not is_urgent)
        self._is_broken |= visits.has_timed_out
        for line in visits.said:
            self.run.host(visits.member).log(line)
        return failure

    def visit(self, slots: Sequence[Slot], held: Collection[str]) -> dict[Slot, str]:
        """Return the check that each slot fails."""
        is_urgent = any(str(slot) in held for slot in slots)
        results = Group().map(lambda slot: self._visit(slot, is_urgent), slots)
        failures = {slot: failure for slot, failure in zip(slots, results, strict=True) if failure}
        # If an app allows one session per user, the visitors have logged each other out.
        for slot in list(failures) if len(slots) > 1 and not self._is_broken else []:
            old = self.run.facts(self.run.cluster.member(slot.server))
            if old.port == slot.port and failures[slot].startswith(SESSIONS):
                break
            self.prepare(slot)
            if self._visit(slot, is_urgent):
                break
            del failures[slot]
        return failures

    def failed_journey(self, slot: Slot) -> str | None:
        """Return why a slot with visitors fails twice; more attempts would prolong their errors."""
        if not self._visits(slot).failed_attempt():
            return None
        # It may have met what the new release has cached.
        clear_caches(self.run)
        return self._visits(slot).failed_attempt()

    def rehearse(self, new: Slot, old: Slot | None, failures: dict[Slot, str]) -> dict[Slot, str]:
        """Return the failures after a rehearsal: real sessions count more than a test visitor's."""
        run = self.run
        if not all(failure.startswith(SESSIONS) for failure in failures.values()):
            return failures
        if self._verdict is None:
            member, began = run.cluster.member(new.server), monotonic()
            running = Instance(run.cluster.member(old.server), old.port) if old else None
            self._verdict = rehearse(run, Instance(member, new.port), running)
            record_of(run).note_check(member.name, "rehearsal", began, not self._verdict.error)
            for line in self._verdict.lines:
                run.host(member).log(line)
        if self._verdict.error:
            return {new: f"rehearsal: {self._verdict.error} {self._verdict.advice}".rstrip()}
        return {} if self._verdict.tolerates else failures

    def session_of_old_app(self, app: OldApp) -> Visitor | None:
        """Return a visitor with a session of an app that was started by hand, if it gives one."""
        visitor, tried = _watched(app).visits(self.run).new_session(app.port)
        if tried.failed:
            self.run.host(app.member).log(f"no test session from the old app: {tried.failed}")
        return visitor

    def unreadable(self, slot: Slot, visitor: Visitor) -> str | None:
        visits = self._visits(slot)
        error = visits.unreadable(visitor)
        visits.forget()
        return error

    def watch(
        self, slots: Sequence[Slot], replaced: Sequence[Slot], how: str, old: Sequence[OldApp] = ()
    ) -> list[Problem]:
        """Watch slots that have visitors; return what speaks against their release."""
        run, began = self.run, monotonic()
        new = {Watched(run.cluster.member(s.server), s.name, s.port): s for s in slots}
        previous = [
            Watched(run.cluster.member(slot.server), slot.name, slot.port)
            for slot in replaced
            if slot.runs and str(slot) not in map(str, slots)
        ]
        watch = Watch(run, list(new), [*previous, *map(_watched, old)])
        verdict = watch.verdict(run.settings.watch_seconds)
        suspect = new[watch.suspect]
        record_of(run).note_check(suspect.server, "watch", began, not verdict)
        if verdict is None:
            return []
        log = act(run, "log", suspect, how, ceil(monotonic() - began) + 1)
        # Only the cause, because other lines may be about visitors.
        lines = (*verdict.pages, *(log.lines[-1:] if log else ()))
        return [Problem(suspect.server, f"watch: {verdict.fault}", lines, stays=verdict.stays)]
