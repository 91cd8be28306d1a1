"""Detects pages that worked before a release, and now return 4xx or redirect to a login."""

import json
from collections import defaultdict
from collections.abc import Sequence
from urllib.parse import unquote

from roles.agent.access_log.pages import PageHistories, RequestGroup
from roles.agent.access_log.requests import REDIRECTS
from session_cluster.rollout.watch.verdict import ReleaseProbes, WatchVerdict

# A page becomes a suspect once this many clients have had their requests for it refused. To test a
# suspect, the kit requests the page from both releases and compares the responses.
LEAST_CLIENTS = 2
# A page is unknown if the previous release's access log has no request for it. Vulnerability
# scanners request thousands of such pages, so the kit tests at most MOST_UNKNOWN_PAGES of them.
# PROBES_PER_POLL is the maximum number of suspects to test in one call of `verdict`.
MOST_UNKNOWN_PAGES, PROBES_PER_POLL = 20, 3


class Refusals:
    """Finds the pages on which the new release refuses visitors.

    To refuse a visitor means to respond with a 4xx status or with a redirect to a login.

    `pages` initially holds the requests that the previous release served. `add` adds the new
    release's requests from the access log. `witness` sends test requests to both releases.

    `has_ended_sessions` means that the rollout has logged visitors out. Refusals in the access log
    are then expected, so a page is reported only if the test requests confirm the refusal.
    """

    def __init__(
        self, witness: ReleaseProbes, pages: PageHistories, has_ended_sessions: bool = False
    ) -> None:
        self.witness, self.pages, self._has_ended_sessions = witness, pages, has_ended_sessions
        self._worked = {page for page, each in pages.items() if each.is_quick}
        self._known = set(pages)
        # The pages to ignore, because the previous release refuses them too.
        self._ignored_pages = {each.page for each in pages.refusing()}
        self._clients = defaultdict[str, set[str]](set)
        self._suspects, self._tried = dict[str, RequestGroup](), set[str]()

    def add(self, requests: Sequence[RequestGroup]) -> None:
        self.pages.add(requests)
        for each in filter(self._is_worth_a_test, requests):
            self._clients[each.page].add(each.client)
            if len(self._clients[each.page]) >= LEAST_CLIENTS:
                self._suspects[each.page] = each

    def _is_worth_a_test(self, each: RequestGroup) -> bool:
        if each.method != "GET" or each.page in self._tried or each.is_among(self.pages.removed):
            return False
        if each.page in self._worked:
            # Test redirects too, because the access log doesn't show whether they lead to a login.
            return each.is_refused or each.status in REDIRECTS
        unknown = (self._tried | self._suspects.keys()) - self._known
        return (
            each.is_refused and each.page not in self._known and len(unknown) < MOST_UNKNOWN_PAGES
        )

    def verdict(self) -> WatchVerdict | None:
        for page in sorted(self._suspects, key=lambda p: p not in self._worked)[:PROBES_PER_POLL]:
            suspect = self._suspects.pop(page)
            self._tried.add(page)
            if self.witness.refuses(suspect.example) == (True, False):
                return refusal_verdict(suspect)
        refusing = [] if self._has_ended_sessions else self.pages.refusing()
        for each in refusing:
            if each.page not in self._worked - self._ignored_pages:
                continue
            if each.method == "GET" and self.witness.refuses(each.example)[1]:
                self._ignored_pages.add(each.page)
            elif not self.witness.outage():
                return refusal_verdict(each)
        return None


def refusal_verdict(refused: RequestGroup) -> WatchVerdict:
    setting = f"removed_pages = {json.dumps([unquote(refused.path)])}"
    return WatchVerdict(
        f"{refused.page} has worked, and now refuses its visitors with {refused.status}",
        [f"If that is intended, set {setting}, or let the app answer 410 or 301."],
        refusing=[refused.page],
    )
