"""The health checks from this machine: test visitors, the rehearsal, and the watch."""

from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass
from math import ceil
from time import monotonic

from session_cluster.rollout.model import Slot
from session_cluster.rollout.problems import Problem, problems_of
from session_cluster.rollout.progress import Progress
from session_cluster.rollout.rehearsal.pages import Instance
from session_cluster.rollout.rehearsal.plan import Verdict
from session_cluster.rollout.visitors import Visitors, watched_old_app, watched_slot
from session_cluster.rollout.watch.watching import Watch
from session_cluster.rollout.watch.witness import Watched
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.old_apps import OldApp
from session_cluster.shared.visits.health_checks import SESSIONS


def _seconds_since(began: float) -> int:
    return ceil(monotonic() - began) + 1


@dataclass
class Checks:
    """The checks of one rollout, which rehearses once. `log` reads a slot's last seconds."""

    cluster: Cluster
    visitors: Visitors
    rehearse: Callable[[Instance, Instance | None], Verdict]
    begin_watch: Callable[[Sequence[Watched], Sequence[Watched], int], Watch]
    log: Callable[[Slot, int], tuple[str, ...]]
    progress: Progress
    _verdict: Verdict | None = None

    def check(
        self, slots: Sequence[Slot], held: Collection[str], rehearses: bool, old: Slot | None
    ) -> list[Problem]:
        """Check slots that have started; a rehearsal compares the first with `old`."""
        began = monotonic()
        failures = self.visitors.visit(slots, held)
        if rehearses:
            failures = self._after_rehearsal(slots[0], old, failures)

        def with_log(slot: Slot) -> Problem:
            # After a rehearsal, the log may quote visitors' sessions.
            lines = self.log(slot, _seconds_since(began)) if self._verdict is None else ()
            return Problem(slot.server, failures[slot], lines)

        return problems_of(with_log, failures)

    def _instance(self, slot: Slot) -> Instance:
        return Instance(self.cluster.member(slot.server), slot.port)

    def _after_rehearsal(
        self, new: Slot, old: Slot | None, failures: dict[Slot, str]
    ) -> dict[Slot, str]:
        """Return the failures after a rehearsal: real sessions count more than a test visitor's."""
        if not all(failure.startswith(SESSIONS) for failure in failures.values()):
            return failures
        if self._verdict is None:
            began = monotonic()
            self._verdict = self.rehearse(self._instance(new), self._instance(old) if old else None)
            self.progress.record.note_check(new.server, "rehearsal", began, not self._verdict.error)
            self.progress.say(new.server, self._verdict.lines)
        if self._verdict.error:
            return {new: f"rehearsal: {self._verdict.error} {self._verdict.advice}".rstrip()}
        return {} if self._verdict.tolerates else failures

    def watch(
        self, slots: Sequence[Slot], replaced: Sequence[Slot], old: Sequence[OldApp] = ()
    ) -> list[Problem]:
        """Watch slots that have visitors; return what speaks against their release."""
        began = monotonic()
        new = {watched_slot(self.cluster, slot): slot for slot in slots}
        previous = [
            watched_slot(self.cluster, slot)
            for slot in replaced
            if slot.runs and str(slot) not in map(str, slots)
        ]
        cutover = min((slot.unwatched_since for slot in slots if slot.unwatched_since), default=0)
        watch = self.begin_watch(list(new), [*previous, *map(watched_old_app, old)], cutover)
        verdict = watch.verdict(self.cluster.settings.watch_seconds)
        suspect = new[watch.suspect]
        self.progress.record.note_check(suspect.server, "watch", began, not verdict)
        if verdict is None:
            return []
        self.progress.record.refusing += verdict.refusing
        # Only the cause, because other lines may be about visitors.
        lines = (*verdict.pages, *self.log(suspect, _seconds_since(began))[-1:])
        return [Problem(suspect.server, f"watch: {verdict.fault}", lines, stays=verdict.stays)]
