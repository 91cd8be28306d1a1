"""The watch's rule: the log raises a suspicion, and the same request to both releases decides.

The kit repeats only what any crawler may send, a GET without a login. The test of rates covers all
other requests.
"""

import json
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from itertools import takewhile
from typing import Protocol
from urllib.parse import unquote

from roles.agent.access_log.pages import RequestGroup, by_page, is_quick, total
from roles.agent.access_log.requests import CUT_OFF, REDIRECTS
from roles.agent.access_log.stopped_pages import are_visitors, traffic_of, unserved
from roles.agent.machine.network import ProbeResponse
from session_cluster.rollout.watch.repeating import Finding
from session_cluster.rollout.watch.verdict import WatchVerdict
from session_cluster.shared.reports.error_rates import (
    FACTOR,
    Rate,
    broken_pages,
    failure_lines,
    goes_on_failing,
    seconds_of,
    worse_pages,
)

# A release may close or remove a page. That is a fault only if the page is busy: it has served
# BUSY_REQUESTS, and now refuses BUSY_REFUSALS in a row.
BUSY_REQUESTS, BUSY_REFUSALS = 10, 5
# A page that has served so many times fewer requests than usual may be hanging.
SILENT_FACTOR = 4
# The most pages to request in one look, because a scanner can fail on thousands.
MOST_PAGES = 3


class Witness(Protocol):
    """Tells a faulty release from a fault that both releases have."""

    def repeat(self, request: RequestGroup) -> Finding:
        """Send a logged GET to the JVM that got it, and to the other release."""

    def outage(self) -> str | None:
        """Describe an outage that isn't this release's fault; None if there is none."""


def _is_turned_away(each: RequestGroup) -> bool:
    """The log doesn't show whether a redirect leads to a login."""
    return each.is_refused or each.status in REDIRECTS


class Comparison:
    """Judges the `requests` to one release, against the `usual` ones from before."""

    def __init__(
        self,
        usual: Sequence[RequestGroup],
        witness: Witness,
        now: Callable[[], float],
        removed_pages: Sequence[str] = (),
    ) -> None:
        self.usual, self._witness, self._now, self._removed = usual, witness, now, removed_pages
        self.requests: list[RequestGroup] = []
        self._usual_pages, self._broken = by_page(usual), broken_pages(usual)
        self._to_other: list[RequestGroup] = []
        self._shared = set[str]()
        # The pages with an unusual response that hasn't been looked into.
        self._doubtful = set[str]()
        self._repeats, self._next_repeat = Counter[str](), dict[str, float]()
        # The pages that have failed the test of rates, and when that was last looked into.
        self._worse: list[str] = []
        self._since = float("-inf")

    def verdict(
        self, requests: Sequence[RequestGroup], to_other: Sequence[RequestGroup], is_last: bool
    ) -> WatchVerdict | None:
        """Add the latest requests to this release and to the other one; return any fault."""
        self.requests += requests
        self._to_other += to_other
        unusual = [each for each in requests if not each.is_served or _is_turned_away(each)]
        self._doubtful.update(each.page for each in unusual if each.method == "GET")
        return self._repeat_suspects(is_last) or (self._test_rates() if unusual else None)

    def silent_pages(self, seconds: float) -> list[str]:
        """Return the busy pages that have served far fewer requests in `seconds` than usual."""
        served = by_page(each for each in self.requests if each.is_served)
        length = seconds / seconds_of(self.usual)
        return [
            page
            for page, usual in self._usual_pages.items()
            if is_quick(usual)
            and total(usual) * length >= SILENT_FACTOR * (total(served[page]) + 1)
        ]

    def _repeat_suspects(self, is_last: bool) -> WatchVerdict | None:
        due = {p for p in self._doubtful if is_last or self._next_repeat.get(p, 0) <= self._now()}
        suspects = sorted(self._suspects(due), key=lambda each: self._repeats[each.page])
        self._doubtful -= due - {each.page for each in suspects[MOST_PAGES:]}
        for each in suspects[:MOST_PAGES]:
            found = self._witness.repeat(each)
            if found.fault:
                return self._verdict_on(each, found.fault)
            self._shared = self._shared - {each.page} | ({each.page} if found.is_shared else set())
            # Wait ever longer, because each failed request may log a stack trace.
            self._repeats[each.page] += 1
            self._next_repeat[each.page] = self._now() + 2 ** self._repeats[each.page]
        return None

    def _suspects(self, pages: set[str]) -> Iterator[RequestGroup]:
        """Yield a request to repeat for each of the pages that may be faulty."""
        for page, own in by_page(each for each in self.requests if each.page in pages).items():
            usual = self._usual_pages[page]
            may_hang = not usual or is_quick(usual)
            failed = [e for e in own if e.has_failed or (may_hang and e.is_abandoned_after_wait)]
            if self._is_gone(own, usual):
                yield next(filter(_is_turned_away, reversed(own)))
            elif failed:
                yield failed[-1]

    def _is_gone(self, own: Sequence[RequestGroup], usual: Sequence[RequestGroup]) -> bool:
        last = takewhile(lambda each: _is_turned_away(each) or not each.is_served, reversed(own))
        refused = [e for e in last if _is_turned_away(e) and not e.is_among(self._removed)]
        served = total(each for each in usual if each.is_served and not _is_turned_away(each))
        is_busy = served >= BUSY_REQUESTS and total(refused) >= BUSY_REFUSALS
        return is_busy and are_visitors({each.client for each in refused}, traffic_of(self.usual))

    def _verdict_on(self, request: RequestGroup, response: ProbeResponse) -> WatchVerdict:
        if response.is_from_app:
            return _refusal_verdict(request, response.status)
        found = "is cut off" if response.status == CUT_OFF else f"gets {response.shown_status}"
        own = [each for each in self.requests if each.page == request.page]
        return WatchVerdict(
            f"{request.page} {found}, but works on the other release", failure_lines(own)
        )

    def _test_rates(self) -> WatchVerdict | None:
        stopped = unserved([*self.usual, *self.requests], self._removed)
        fresh = [each for each in self.requests if each.began > self._since]
        excused = self._broken | self._shared | self._failing_on_other(fresh, stopped)
        fresh = [each for each in fresh if each.page not in excused]
        # An outage may end before the witness sees it. So the pages must go on failing, for
        # requests that began after the witness had found nothing.
        earlier = self._worse
        is_lasting = goes_on_failing(earlier, fresh, self.usual, stopped)
        if not (worse := earlier if is_lasting else worse_pages(fresh, self.usual, stopped)):
            return None
        self._worse = [] if self._witness.outage() else worse
        self._since = self._now()
        if not (earlier and self._worse):
            return None
        own = [each for each in self.requests if each.page in worse]
        refused = [each for each in own if each.is_refused and each in stopped]
        if 2 * total(refused) > Rate.of(own, stopped).failed:
            return _refusal_verdict(refused[-1], refused[-1].status)
        rates = f"{Rate.of(self.requests, stopped)} failed; before, {Rate.of(self.usual)}"
        return WatchVerdict(rates, failure_lines(own, stopped))

    def _failing_on_other(
        self, requests: Sequence[RequestGroup], stopped: set[RequestGroup]
    ) -> set[str]:
        """Return the pages that fail the other release's visitors too."""
        pages = by_page(requests)
        return {
            page
            for page, on_other in by_page(self._to_other).items()
            if FACTOR * Rate.of(on_other).share > Rate.of(pages[page], stopped).share
        }


def _refusal_verdict(request: RequestGroup, status: int) -> WatchVerdict:
    setting = f"removed_pages = {json.dumps([unquote(request.path)])}"
    return WatchVerdict(
        f"{request.page} has worked, and now refuses its visitors with {status}",
        [f"If that is intended, set {setting}, or let the app answer 410 or 301."],
        refusing=[request.page],
    )
