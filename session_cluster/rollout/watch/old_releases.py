"""Uses the journey to find out whether the new release harms a release that still has visitors.

Both releases share the database and the caches, so one can write what the other can't read.
"""

from collections.abc import Iterable

from session_cluster.rollout.watch.witness import Watched
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.in_redis import clear_caches
from session_cluster.shared.visits.walk import SERVER_FAULT

NO_OVERLAP = (
    "`--data migrations=breaking` stops the previous release before the new one starts, while "
    "requests wait"
)
SHARED_DATA = (
    "The new release has probably changed what both share, such as the database or a cache. "
    f"{NO_OVERLAP}"
)


def _one_per_revision(instances: Iterable[Watched]) -> Iterable[Watched]:
    return {each.revision: each for each in instances}.values()


class OldReleases:
    """The releases that serve visitors while the new release runs."""

    def __init__(self, run: Run) -> None:
        self._run = run
        # A revision that failed before the new release started proves nothing.
        self._working = set[str]()

    def look_before(self, instances: Iterable[Watched]) -> None:
        for each in _one_per_revision(instances):
            if not each.visits(self._run).find_journey_error_once():
                self._working.add(each.revision)

    def harm(self, new: Watched, instances: Iterable[Watched]) -> str | None:
        """Return how an old release fails now, and the likely cause; None if none does."""
        for old in _one_per_revision(e for e in instances if e.revision in self._working):
            # An outage hits both releases. So the old one must fail before and after the new one
            # has passed.
            if not self._server_error(old) or new.visits(self._run).find_journey_error_once():
                continue
            if error := self._server_error(old) and self._server_error(old):
                return (
                    f"the previous release on {old} passed the journey before the new release "
                    f"started, and now fails at {error}. {self._cause(old)}"
                )
        return None

    def _server_error(self, old: Watched) -> str | None:
        """Only a 5xx counts. A JVM that doesn't respond at all has crashed by itself."""
        error = old.visits(self._run).failed_step()
        return str(error) if error and error.status >= SERVER_FAULT else None

    def _cause(self, old: Watched) -> str:
        caches = self._run.cache_prefixes()
        clear_caches(self._run)
        if not caches or self._server_error(old):
            return SHARED_DATA
        return (
            f"It works again with empty caches ({', '.join(caches)}), so it can't read what the "
            f"new release caches. Rename these caches in the new release. Otherwise, {NO_OVERLAP}"
        )
