"""Decides from two releases' requests whether the new one has clearly more server errors."""

from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field
from math import exp, lgamma

from roles.lb.access_log import Requests

# The most probability that equally good releases give such a result, at one of many looks.
SIGNIFICANCE = 1e-4
# A clear difference is at least this factor, and this share of the requests.
FACTOR, LEAST_SHARE = 2, 0.01
# Added to the previous release's numbers. If little is known about it, 2 % of errors are normal.
ASSUMED_ERRORS, ASSUMED_REQUESTS = 2, 100


@dataclass
class Tally:
    """A release's requests by page, and its errors by page and client."""

    requests: Counter[str] = field(default_factory=Counter)
    errors: Counter[tuple[str, str]] = field(default_factory=Counter)

    def add(self, seen: Iterable[Requests]) -> None:
        for each in seen:
            self.requests[each.page] += each.count
            if each.has_failed:
                self.errors[each.page, each.client] += each.count

    def errors_by_page(self, without_client: str | None = None) -> Counter[str]:
        found = Counter[str]()
        for (page, client), count in self.errors.items():
            found[page] += count * (client != without_client)
        return +found


def _log_choose(n: int, k: int) -> float:
    return lgamma(n + 1) - lgamma(k + 1) - lgamma(n - k + 1)


def chance(errors: int, requests: int, old_errors: int, old_requests: int) -> float:
    """Return how likely so many errors or more are by chance: Fisher's exact test, one-sided."""
    both = errors + old_errors
    all_ways = _log_choose(requests + old_requests, both)
    return sum(
        exp(_log_choose(requests, own) + _log_choose(old_requests, both - own) - all_ways)
        for own in range(errors, min(both, requests) + 1)
    )


def _is_worse(errors: int, requests: int, old_errors: int, old_requests: int) -> bool:
    old_errors, old_requests = old_errors + ASSUMED_ERRORS, old_requests + ASSUMED_REQUESTS
    least = max(FACTOR * old_errors / old_requests, LEAST_SHARE) * requests
    return errors > least and chance(errors, requests, old_errors, old_requests) < SIGNIFICANCE


def failing_pages(new: Tally, old: Tally) -> list[str]:
    """Return the pages that make the new release clearly worse, those with the most errors first.

    The client with the most errors doesn't count: anyone can provoke some.
    """
    clients = Counter[str]()
    for (_, client), count in new.errors.items():
        clients[client] += count
    errors = new.errors_by_page(max(clients, key=clients.__getitem__, default=None))
    old_errors = old.errors_by_page()
    pages = [page for page, _ in errors.most_common()]
    worse = [
        page
        for page in pages
        if _is_worse(errors[page], new.requests[page], old_errors[page], old.requests[page])
    ]
    # Visitors may ask more often now for a page that has always failed.
    broken = {page for page in old_errors if 2 * old_errors[page] > old.requests[page]}
    totals = (
        sum(count for page, count in each.items() if page not in broken)
        for each in (errors, new.requests, old_errors, old.requests)
    )
    return worse or ([page for page in pages if page not in broken] if _is_worse(*totals) else [])
