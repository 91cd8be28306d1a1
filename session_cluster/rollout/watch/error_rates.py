"""Compares two releases' requests to decide whether the new release has clearly more errors."""

from collections import Counter
from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass, field, replace
from math import exp, inf, lgamma
from operator import attrgetter

from roles.agent.access_log.pages import SLOW_SHARE, RequestGroup

# The p-value threshold of the main test (`_is_worse`), which compares two error rates. The
# threshold is low because the test is repeated many times after a cutover, and each repetition
# could raise a false alarm.
SIGNIFICANCE = 1e-4
# The new error rate must exceed both FACTOR times the old error rate, and LEAST_SHARE.
FACTOR, LEAST_SHARE = 2, 0.01
# Imaginary errors and requests (a prior) that are added to the previous release's counts. If that
# release had few requests, its error rate is thus assumed to be about 2 %.
ASSUMED_ERRORS, ASSUMED_REQUESTS = 2, 100
# The p-value threshold of a second test, which uses only the real counts. When the main test flags
# a single page, the second test must agree. Suppose that a page has always failed half the time,
# but its only two requests to the previous release succeeded. The main test would assume an old
# error rate of about 2 %, and raise a false alarm.
PAGE_SIGNIFICANCE = 0.005
# A page that was already broken is left out of the previous release's overall error rate. To count
# as broken, the page needs at least this many errors, since fewer could be a coincidence.
ERRORS_OF_BROKEN_PAGE = 3


@dataclass
class Tally:
    """A release's requests by page, and its errors by page and client."""

    requests: Counter[str] = field(default_factory=Counter)
    errors: Counter[tuple[str, str]] = field(default_factory=Counter)
    slow: Counter[str] = field(default_factory=Counter)
    is_error: Callable[[RequestGroup], bool] = attrgetter("has_failed")
    # The times of the first and the last request.
    first: float = inf
    last: float = -inf

    def add(self, seen: Iterable[RequestGroup]) -> None:
        for each in seen:
            self.requests[each.page] += each.count
            self.first, self.last = min(self.first, each.time), max(self.last, each.time)
            if self.is_error(each):
                self.errors[each.page, each.client] += each.count
            elif each.is_slow:
                self.slow[each.page] += each.count

    @property
    def seconds(self) -> float:
        return max(self.last - self.first, 0) + 1

    def usual(self, page: str, seconds: float) -> int:
        """Return a page's average number of requests in a period of `seconds`."""
        return round(self.requests[page] * seconds / self.seconds)

    def errors_by_page(self, without_client: str | None = None) -> Counter[str]:
        found = Counter[str]()
        for (page, client), count in self.errors.items():
            found[page] += 0 if client == without_client else count
        return +found


def _log_choose(n: int, k: int) -> float:
    return lgamma(n + 1) - lgamma(k + 1) - lgamma(n - k + 1)


def chance(errors: int, requests: int, old_errors: int, old_requests: int) -> float:
    """Return the p-value of Fisher's exact test (one-sided).

    This is the probability of at least `errors` errors if both releases have the same error rate.
    """
    both = errors + old_errors
    all_ways = _log_choose(requests + old_requests, both)
    return sum(
        exp(_log_choose(requests, own) + _log_choose(old_requests, both - own) - all_ways)
        for own in range(errors, min(both, requests) + 1)
    )


def _is_worse(errors: int, requests: int, old_errors: int, old_requests: int) -> bool:
    # Add the imaginary counts. If the previous release's error rate is above 2 %, add errors at
    # that rate, so that the imaginary requests don't make the release look better than it was.
    old_errors += max(ASSUMED_ERRORS, ASSUMED_REQUESTS * old_errors // max(old_requests, 1))
    old_requests += ASSUMED_REQUESTS
    least = max(FACTOR * old_errors / old_requests, LEAST_SHARE) * requests
    return errors > least and chance(errors, requests, old_errors, old_requests) < SIGNIFICANCE


def _failing_together(errors: Counter[str], new: Tally, old: Tally) -> list[str]:
    """Return the pages with errors if their combined error rate is clearly worse, or else []."""
    old_errors = old.errors_by_page()
    # Ignore pages that already failed more than half the time before the cutover. Suppose that
    # /export always fails. A burst of visits to /export must not count against the new release.
    failed = {page for page in old_errors if 2 * old_errors[page] > old.requests[page]}
    broken = {page for page in failed if old_errors[page] >= ERRORS_OF_BROKEN_PAGE}
    pairs = (errors, failed), (new.requests, failed), (old_errors, broken), (old.requests, broken)
    totals = (each.total() - sum(each[page] for page in left_out) for each, left_out in pairs)
    return [p for p, _ in errors.most_common() if p not in failed] if _is_worse(*totals) else []


def _with_open_requests(new: Tally, old: Tally) -> Tally:
    """Return a copy of `new` whose request counts include an estimate of the open long polls.

    nginx logs a request only when it ends. Just after a cutover, the log has the polls that failed
    quickly, but lacks the healthy polls that are still open. The error rate would look too high. So
    assume that a normally slow page gets at least as many requests per second as before.
    """
    slow = (page for page in new.requests if old.slow[page] > SLOW_SHARE * old.requests[page])
    usual = Counter({page: old.usual(page, new.seconds) for page in slow})
    return replace(new, requests=new.requests | usual)


def failing_pages(new: Tally, old: Tally, untried: Collection[str] = ()) -> list[str]:
    """Return the pages that make the new release clearly worse, sorted by most errors first.

    `untried` lists pages that the previous release got no requests for. These pages are flagged on
    weaker evidence: they skip the second test (PAGE_SIGNIFICANCE). The caller double-checks the
    result by sending test requests to both releases.
    """
    new, clients = _with_open_requests(new, old), Counter[str]()
    for (_, client), count in new.errors.items():
        clients[client] += count
    # Ignore the client with the most errors, because a client could provoke errors on purpose.
    errors = new.errors_by_page(max(clients, key=clients.__getitem__, default=None))
    old_errors = old.errors_by_page()
    new_total, old_total = new.requests.total(), old.requests.total()

    def is_worse(page: str) -> bool:
        numbers = (errors[page], new.requests[page], old_errors[page], old.requests[page])
        # If the previous release got no request for this page, the second test uses the request
        # counts of the whole site. For example, it compares "9 errors on /cart in 500 requests to
        # the site" (new) with "0 errors on /cart in 800 requests to the site" (old).
        evidence = numbers if old.requests[page] else (errors[page], new_total, 0, old_total)
        return _is_worse(*numbers) and (page in untried or chance(*evidence) < PAGE_SIGNIFICANCE)

    worse = [page for page, _ in errors.most_common() if is_worse(page)]
    return worse or _failing_together(errors, new, old)
