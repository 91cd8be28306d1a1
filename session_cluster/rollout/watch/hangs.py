"""Detects pages that responded quickly before a release, and hang with the new release."""

from collections.abc import Sequence
from operator import attrgetter

from roles.agent.access_log.pages import PageHistories, RequestGroup
from roles.agent.access_log.requests import ABANDONED
from session_cluster.rollout.watch.error_rates import Tally, failing_pages
from session_cluster.rollout.watch.verdict import ReleaseProbes, WatchVerdict

# A new JVM may be slow only because it is warming up. So if test requests can't reproduce a hang,
# the hang must occur twice to be reported. After the first hang, requests are ignored for
# GRACE_SECONDS. Monitoring waits for a second hang until DECISION_SECONDS after the first hang.
GRACE_SECONDS, DECISION_SECONDS = 10, 45
# The request count and the share of traffic at which `Hangs.missed` considers a page busy.
MISSED_REQUESTS, MISSED_SHARE = 5, 0.2


def _tally() -> Tally:
    return Tally(is_error=attrgetter("is_abandoned_after_wait"))


class Hangs:
    """Compares how often visitors abandon a slow request, before and after the cutover.

    `earlier` holds the previous release's requests. `witness` sends test requests to both releases.
    """

    def __init__(self, witness: ReleaseProbes, earlier: Sequence[RequestGroup]) -> None:
        self.witness, self.old, self._fresh = witness, _tally(), _tally()
        pages = PageHistories()
        pages.add(earlier)
        self.old.add(earlier)
        self._quick_pages = {page for page, each in pages.items() if each.is_quick}
        # Ignore the pages that were already slow in the previous release, or that always failed.
        self._ignored_pages = self.old.requests.keys() - self._quick_pages
        self._examples, self._answered = dict[str, str](), set[str]()
        self._suspected_at: float | None = None

    def add(self, requests: Sequence[RequestGroup]) -> None:
        self._answered.update(each.page for each in requests if each.status < ABANDONED)
        for each in requests:
            if each.page in self._ignored_pages:
                continue
            if self._suspected_at is None or each.time > self._suspected_at + GRACE_SECONDS:
                self._fresh.add([each])
            if each.is_abandoned_after_wait and each.method == "GET":
                self._examples[each.page] = each.example

    def verdict(self) -> WatchVerdict | None:
        fresh = self._fresh
        if not (pages := failing_pages(fresh, self.old, self._examples.keys() - self._quick_pages)):
            return None
        page, self._fresh = pages[0], _tally()
        if self.witness.outage():
            self._suspected_at = None
            return None
        found = WatchVerdict(
            f"{page} has worked, and now hangs",
            [f"{fresh.errors_by_page()[page]} of {fresh.requests[page]} requests were given up."],
        )
        example = self._examples.get(page)
        hangs, also_before = self.witness.fails(example) if example else (False, False)
        if hangs and not also_before:
            return found
        if also_before or page not in self._quick_pages:
            self._ignored_pages.add(page)
            return None
        was_suspected, self._suspected_at = self._suspected_at is not None, fresh.last
        return found if was_suspected else None

    def is_undecided(self, now: float) -> bool:
        return self._suspected_at is not None and now < self._suspected_at + DECISION_SECONDS

    def missed(self, seconds: float) -> list[str]:
        """Return the normally busy pages that haven't been served in `seconds` of monitoring.

        nginx logs a request only when the request ends. So if a busy page is missing from the log,
        its requests may be hanging.
        """
        old = self.old
        return sorted(
            page
            for page in self._quick_pages - self._answered - self._ignored_pages
            # A page is busy if it would normally get several requests within `seconds`.
            if old.usual(page, seconds) >= MISSED_REQUESTS
            # A page is also busy if it got a large share of the previous release's requests.
            or old.requests[page] >= max(MISSED_REQUESTS, MISSED_SHARE * old.requests.total())
        )
