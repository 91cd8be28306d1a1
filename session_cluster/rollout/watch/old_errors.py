"""Finds pages that began to fail on the previous release when the new release started."""

from collections import Counter
from collections.abc import Sequence

from roles.agent.access_log.pages import RequestGroup
from session_cluster.rollout.watch.error_rates import Tally, failing_pages
from session_cluster.rollout.watch.judge import SHOWN_PAGES
from session_cluster.rollout.watch.verdict import ReleaseProbes, WatchVerdict

# A page must have worked without an error for this long before the run. Otherwise the run that
# deploys a fix would be blamed for the fault that it fixes.
RECENT_SECONDS = 300
# nginx's statuses for a JVM that has crashed, restarts or hangs. The release needn't be the cause.
NO_RESPONSE = (502, 503, 504)
MOST_PROBED_PAGES = 3


class OldErrors:
    """Compares the previous release's requests during the run with those in `before`."""

    def __init__(
        self, witness: ReleaseProbes, before: Sequence[RequestGroup], began: float
    ) -> None:
        self._witness = witness
        recent = [each for each in before if each.time > began - RECENT_SECONDS]
        self._worked = {each.page for each in recent} - {e.page for e in recent if e.has_failed}
        self._before, self._fresh = Tally(), Tally()
        self._before.add(each for each in before if each.page in self._worked)
        self._examples: dict[str, str] = {}
        # The pages that have failed on the new release too, as in an outage of a third party.
        self._shared = set[str]()
        # The suspected pages that the new release has served since they first failed.
        self._works_on_new = set[str]()
        self._suspicions, self._errors = Counter[str](), Tally()

    def add(self, new: Sequence[RequestGroup], old: Sequence[RequestGroup]) -> None:
        own = [each for each in old if each.page in self._worked and each.status not in NO_RESPONSE]
        self._fresh.add(own)
        self._errors.add(own)
        self._examples |= {e.page: e.example for e in own if e.has_failed and e.method == "GET"}
        self._shared |= {each.page for each in new if each.has_failed}
        self._works_on_new |= {each.page for each in new if each.page in self._suspicions}

    def verdict(self) -> WatchVerdict | None:
        """Return the pages that are known to work on the new release, and fail on the previous."""
        if not (pages := failing_pages(self._fresh, self._before)):
            return None
        # Count anew, so that one burst of errors raises only one suspicion.
        self._fresh = Tally()
        pages = [page for page in pages if page not in self._shared]
        if not (pages and self._witness.is_new_release_well()):
            self._suspicions.clear()
            return None
        self._suspicions.update(pages)
        tried = [page for page in pages[:MOST_PROBED_PAGES] if page in self._examples]
        probes = {page: self._probe(page) for page in tried}
        self._shared |= {page for page, result in probes.items() if result == (True, True)}
        confirmed = {page for page, result in probes.items() if result == (False, True)}
        return self._verdict_on(confirmed | (self._lasting() & self._works_on_new))

    def last_verdict(self) -> WatchVerdict | None:
        """Also return the pages that kept failing, and that nobody has tried on the new release."""
        return self._verdict_on(self._lasting())

    def _lasting(self) -> set[str]:
        return {page for page, count in self._suspicions.items() if count > 1} - self._shared

    def _verdict_on(self, pages: set[str]) -> WatchVerdict | None:
        if not pages:
            return None
        errors, requests = self._errors.errors_by_page(), self._errors.requests
        lines = [f"{page}: {errors[page]} of {requests[page]} failed" for page in sorted(pages)]
        fault = "pages that worked before the run now fail on the previous release"
        return WatchVerdict(fault, lines[:SHOWN_PAGES])

    def _probe(self, page: str) -> tuple[bool, bool]:
        """Return whether (the new, the previous) release fails. An outage may begin in between."""
        first = self._witness.fails(self._examples[page])
        return self._witness.fails(self._examples[page]) if first == (False, True) else first
