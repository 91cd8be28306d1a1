"""Detects pages that worked before a release, and now fail for everyone who asks.

The other comparisons ignore the client with the most errors, which may be provoking them. In an
office, behind a proxy or on a rarely used page, that client's address stands for all visitors. So
this module relies on what one client can't forge: that the page no longer serves anybody, and that
the kit's own request fails too.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from http import HTTPStatus
from math import inf

from roles.agent.access_log.pages import LEAST_REFUSALS, SIGNIFICANCE, SLOW_SHARE, RequestGroup
from roles.agent.access_log.requests import NOTHING, REDIRECTS, WEBSOCKET
from session_cluster.rollout.watch.error_rates import ERRORS_OF_BROKEN_PAGE, PAGE_SIGNIFICANCE
from session_cluster.rollout.watch.refusals import refusal_verdict
from session_cluster.rollout.watch.verdict import ReleaseProbes, WatchVerdict

# How long a page must keep failing before the kit requests it from both releases, and before the
# access log alone causes a rollback. A new JVM may still be warming up, and a short outage may end.
PROBE_AFTER_SECONDS, DECIDE_AFTER_SECONDS = 3, 10
# The most pages to request in one look, because a scanner fails on thousands.
MOST_PROBES = 10
# Far more refusals than a page has had visitors come from a program, such as a password guesser.
FLOOD_FACTOR = 5
UNPROVEN = (
    "the kit's own request can't confirm the fault, and a single client could have caused it. If "
    "the page is broken, run `session-cluster rollback`"
)


def _total(requests: Iterable[RequestGroup]) -> int:
    return sum(each.count for each in requests)


def _is_served(each: RequestGroup) -> bool:
    return each.status < HTTPStatus.BAD_REQUEST


def _in_order(requests: Iterable[RequestGroup]) -> list[RequestGroup]:
    """The log has whole seconds. In doubt, a success came after a failure, and ends its streak."""
    return sorted(requests, key=lambda each: (each.time, _is_served(each)))


@dataclass
class Outcomes:
    """How one release has responded to the requests for one page."""

    served: int = 0
    slow: int = 0
    failed: int = 0
    first_served: float = inf
    last_served: float = -inf
    longest_seconds: float = 0
    # The clients whom the page has served. NOTHING stands for several clients within one second.
    clients: set[str] = field(default_factory=set)
    # The failures since the last success.
    streak: list[RequestGroup] = field(default_factory=list)
    # The last redirect, if all successes were redirects. These may lead to a login.
    redirect: RequestGroup | None = None

    def serve(self, each: RequestGroup) -> None:
        may_be_login = each.method == "GET" and each.status in REDIRECTS
        self.redirect = each if may_be_login and (self.redirect or not self.served) else None
        self.served += each.count
        self.slow += each.count if each.is_slow else 0
        self.first_served = min(self.first_served, each.time)
        self.last_served = max(self.last_served, each.time)
        # The log doesn't show how long a WebSocket has lasted.
        seconds = inf if each.status == WEBSOCKET else each.longest_seconds
        self.longest_seconds = max(self.longest_seconds, seconds)
        self.clients.add(each.client)
        self.streak = []

    def fail(self, each: RequestGroup) -> None:
        self.failed += each.count
        self.streak.append(each)

    @property
    def is_quick(self) -> bool:
        return self.slow < SLOW_SHARE * self.served

    @property
    def works(self) -> bool:
        return self.served > 0 and _total(self.streak) < ERRORS_OF_BROKEN_PAGE

    @property
    def streak_seconds(self) -> float:
        return self.streak[-1].time - self.streak[0].time if self.streak else 0


class BrokenPages:
    """Compares each page's outcomes on both releases. `witness` sends test requests to both.

    `has_ended_sessions` means that the rollout has logged visitors out, who are rightly refused.
    """

    def __init__(
        self,
        witness: ReleaseProbes,
        earlier: Sequence[RequestGroup],
        removed_pages: Iterable[str] = (),
        has_ended_sessions: bool = False,
    ) -> None:
        self._witness, self._removed = witness, list(removed_pages)
        self._has_ended_sessions = has_ended_sessions
        self._old = defaultdict[str, Outcomes](Outcomes)
        self._new = defaultdict[str, Outcomes](Outcomes)
        self._served_clients, self._probed = set[str](), set[str]()
        # The pages that fail on the previous release too.
        self._shared = set[str]()
        self.add([], earlier)

    def add(self, new: Sequence[RequestGroup], old: Sequence[RequestGroup] = ()) -> None:
        for pages, requests in ((self._old, old), (self._new, new)):
            for each in _in_order(requests):
                if _is_served(each):
                    pages[each.page].serve(each)
                    self._served_clients.add(each.client)
                elif self._is_failure(each):
                    pages[each.page].fail(each)

    def _is_failure(self, each: RequestGroup) -> bool:
        if each.is_refused:
            # A client earns a 429 by its own behaviour.
            return not (each.status == HTTPStatus.TOO_MANY_REQUESTS or each.is_among(self._removed))
        return each.has_failed or each.is_abandoned_after_wait

    def verdict(self) -> WatchVerdict | None:
        """Return the fault of a page whose successes have clearly stopped."""
        stopped = [page for page in self._failing() if self._has_stopped(page)]
        if found := self._confirmed(stopped):
            return found
        for page in stopped:
            is_lasting = self._new[page].streak_seconds >= DECIDE_AFTER_SECONDS
            if is_lasting and self._is_evident(page) and not self._may_be_one_client(page):
                return self._unless_outage(page)
        return None

    def last_verdict(self, half_time: float) -> WatchVerdict | None:
        """Also judge the pages that too few visitors have asked for to decide earlier.

        Such a page has served nobody since `half_time`, the Unix time of the watch's middle.
        """
        failing = [page for page in self._failing() if self._new[page].last_served < half_time]
        redirecting = [
            page
            for page, new in self._new.items()
            if new.redirect and not new.redirect.is_among(self._removed)
            if not self._old[page].redirect
        ]
        unserved = [page for page in failing if not self._new[page].served]
        if found := self._confirmed([*unserved, *redirecting]):
            return found
        for page in failing:
            if self._is_evident(page) and (found := self._unless_outage(page)):
                return replace(found, stays=UNPROVEN)
        return None

    def _failing(self) -> list[str]:
        return [page for page, new in self._new.items() if new.streak and page not in self._shared]

    def _has_stopped(self, page: str) -> bool:
        """Return whether the page would surely have served somebody during its streak of failures.

        One client can add failures, but can't keep the other visitors from being served.
        """
        old, new = self._old[page], self._new[page]
        if not old.works or new.streak_seconds < PROBE_AFTER_SECONDS:
            return False
        by_chance = (1 + self._relative_length(page)) ** -(old.served + new.served)
        return by_chance < SIGNIFICANCE and not self._may_have_open_requests(page)

    def _relative_length(self, page: str) -> float:
        """Return the duration of a page's streak, divided by the time for which it had worked."""
        new = self._new[page]
        return new.streak_seconds / max(new.streak[0].time - self._old[page].first_served, 1)

    def _is_flooded(self, page: str) -> bool:
        new = self._new[page]
        usual = (self._old[page].served + new.served) * self._relative_length(page)
        return _total(new.streak) > FLOOD_FACTOR * (usual + 2)

    def _may_have_open_requests(self, page: str) -> bool:
        """nginx logs a long poll's quick failures long before its successes."""
        old = self._old[page]
        return not old.is_quick and self._new[page].streak_seconds <= old.longest_seconds

    def _confirmed(self, pages: Iterable[str]) -> WatchVerdict | None:
        """Return the fault of the first page that works for the kit on the old release only."""
        due = [page for page in pages if page not in self._probed and self._is_worth_a_test(page)]
        due.sort(key=lambda page: (not self._old[page].works, -self._new[page].failed))
        for page in due[:MOST_PROBES]:
            self._probed.add(page)
            request = self._example(page)
            is_refusal = request.is_refused or _is_served(request)
            probe = self._witness.refuses if is_refusal else self._witness.fails
            on_new, on_old = probe(request.example)
            if on_old:
                self._shared.add(page)
            elif on_new and (is_refusal or self._witness.previous_serves(request.example)):
                return self._verdict_on(page)
        return None

    def _example(self, page: str) -> RequestGroup:
        new = self._new[page]
        return new.streak[-1] if new.streak or not new.redirect else new.redirect

    def _is_worth_a_test(self, page: str) -> bool:
        request = self._example(page)
        # A release may close a page that only a scanner asks for, such as /debug.
        is_wanted = self._old[page].served > 0 or self._served_clients <= {request.client}
        return request.method == "GET" and (request.has_failed or is_wanted)

    def _is_evident(self, page: str) -> bool:
        """Return whether the access log alone shows that a page has failed its visitors."""
        old, streak = self._old[page], self._new[page].streak
        if not old.works or page in self._shared or self._may_have_open_requests(page):
            return False
        # Anybody can provoke a 4xx or give up, and one client can find a request that causes a 5xx.
        # So a failure counts if the page has served that client, or if several get server errors.
        are_several = len({each.client for each in streak if each.has_failed}) > 1
        counted = [e for e in streak if e.client in old.clients or (are_several and e.has_failed)]
        errors = _total(
            e for e in counted if e.has_failed or (e.is_abandoned_after_wait and old.is_quick)
        )
        may_refuse = self._has_ended_sessions or self._is_flooded(page)
        refusals = 0 if may_refuse else _total(each for each in counted if each.is_refused)
        usual_share = (old.failed + 1) / (old.failed + old.served + 2)
        are_enough = errors >= ERRORS_OF_BROKEN_PAGE or refusals >= LEAST_REFUSALS
        return are_enough and usual_share ** (errors + refusals) < PAGE_SIGNIFICANCE

    def _may_be_one_client(self, page: str) -> bool:
        """Return whether a single one of the site's visitors could have caused a page's streak."""
        clients = {each.client for each in self._new[page].streak} & self._old[page].clients
        is_only_address = self._served_clients == clients and NOTHING not in clients
        return len(clients) < 2 and not is_only_address

    def _unless_outage(self, page: str) -> WatchVerdict | None:
        if not self._witness.outage():
            return self._verdict_on(page)
        self._new[page].streak = []
        return None

    def _verdict_on(self, page: str) -> WatchVerdict:
        new, request = self._new[page], self._example(page)
        if request.is_refused or _is_served(request):
            return refusal_verdict(request)
        return WatchVerdict(
            f"{page} has worked, and now fails for everyone who asks",
            [f"{page}: {new.failed} of {new.failed + new.served} failed"],
        )
