"""Decides whether to roll a release back, during the watch (the monitoring after the cutover).

The evidence is crashes, server errors, and failures of the journey (scripted test requests).
"""

from collections import Counter
from collections.abc import Sequence

from roles.agent.access_log.pages import RequestGroup
from session_cluster.rollout.watch.error_rates import Tally, failing_pages
from session_cluster.rollout.watch.verdict import ReleaseProbes, WatchVerdict

# The summary compares error rates only if the new release got at least this many requests. With
# fewer requests, even a page that always fails could go unnoticed.
MIN_REQUESTS = 30
SHOWN_PAGES = 5


class Judge:
    """Decides whether the new release is faulty.

    `old` counts the previous release's requests. `witness` sends test requests to both releases.
    `witness` also detects outages that the new release didn't cause, such as a database outage.
    """

    def __init__(self, witness: ReleaseProbes, old: Tally) -> None:
        self.witness, self.old = witness, old
        # `new` counts all requests to the new release. `_fresh` counts only the requests since
        # `verdict_on_error_rate` last detected a high error rate.
        self.new, self._fresh = Tally(), Tally()
        # Maps a page (a group of similar URL paths) to one URL path for which a GET has failed. To
        # test the page, `witness` sends a request to that path.
        self._examples: dict[str, str] = {}
        self._tried = set[str]()
        # The pages that fail on the previous release too.
        self.shared = set[str]()
        self._is_suspected = False
        # Set when an unrelated outage explains the latest failure. For example, the journey has
        # failed while the database was down.
        self.excused: WatchVerdict | None = None

    def add(self, requests: Sequence[RequestGroup]) -> None:
        self.new.add(requests)
        self._fresh.add(each for each in requests if each.page not in self.shared)
        failed = (each for each in requests if each.has_failed and each.method == "GET")
        self._examples |= {each.page: each.example for each in failed}

    def verdict_on_crash(self, fault: str) -> WatchVerdict | None:
        return (
            None
            if self._is_explained_by_outage(WatchVerdict(fault))
            else WatchVerdict(fault, self._failed_pages())
        )

    def verdict_on_failed_journey(self, fault: str) -> WatchVerdict | None:
        verdict = WatchVerdict(fault, self._failed_pages())
        return None if self._is_explained_by_outage(verdict) else self._repeated(verdict)

    def verdict_on_error_rate(self) -> WatchVerdict | None:
        untried = self._examples.keys() - self._tried - self.old.requests.keys()
        pages, fresh = failing_pages(self._fresh, self.old, untried), self._fresh
        if not pages:
            return None
        # Detecting a high error rate twice can trigger a rollback (see `_repeated`). Restart the
        # count, so that a single burst of errors is detected only once.
        self._fresh = Tally()
        fault = f"{_rate(fresh)} failed; with the previous release, {_rate(self.old)}"
        verdict = WatchVerdict(fault, self._failed_pages(pages))
        if self._is_explained_by_outage(verdict):
            return None
        # Test only three pages. That is enough, and more would delay a rollback.
        tried = [page for page in pages[:3] if page in self._examples]
        results = {page: self.witness.fails(self._examples[page]) for page in tried}
        self._tried.update(tried)
        # (True, False) means that a page fails on the new release, but works on the previous one.
        if (True, False) in results.values():
            return verdict
        shared = {page for page, (_, fails_on_previous) in results.items() if fails_on_previous}
        self.shared |= shared
        return None if shared else self._repeated(verdict)

    def _is_explained_by_outage(self, verdict: WatchVerdict) -> bool:
        outage = self.witness.outage()
        self.excused = WatchVerdict(verdict.fault, verdict.pages, outage) if outage else None
        self._is_suspected &= not outage
        return bool(outage)

    def _repeated(self, verdict: WatchVerdict) -> WatchVerdict | None:
        """Return `verdict` only if a fault was already suspected once.

        A single suspicion may come from a short outage that ended before `witness` could detect it.
        """
        was_suspected, self._is_suspected = self._is_suspected, True
        return verdict if was_suspected else None

    def _failed_pages(self, pages: Sequence[str] = ()) -> list[str]:
        errors = self.new.errors_by_page()
        shown = Counter({page: errors[page] for page in pages or errors})
        return [
            f"{page}: {count} of {self.new.requests[page]} failed"
            for page, count in shown.most_common(SHOWN_PAGES)
        ]

    @property
    def reason_not_to_compare(self) -> str:
        if (requests := self.new.requests.total()) >= MIN_REQUESTS:
            return ""
        return f"Too little traffic to compare errors ({requests} requests): the journey decides."

    def summary(self) -> list[str]:
        """Return the summary of a watch that has found no fault."""
        rates = f"In the watch, {_rate(self.new)} failed; before the release, {_rate(self.old)}."
        return [self.reason_not_to_compare or rates, *self._failed_pages()]


def _rate(tally: Tally) -> str:
    return f"{tally.errors.total()} of {tally.requests.total()} requests"
