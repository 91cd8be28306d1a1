"""The test of rates, which tells whether requests have failed clearly more often than usual."""

from collections import Counter
from collections.abc import Collection, Sequence
from itertools import takewhile
from math import exp, lgamma
from typing import NamedTuple

from roles.agent.access_log.pages import RequestGroup, by_page, is_quick, total
from roles.agent.access_log.stopped_pages import LEAST_FAILURES, are_visitors, traffic_of

# The p-value threshold. It is low because the test is repeated for many pages, and many times.
SIGNIFICANCE = 1e-4
# The threshold for the single test whether such pages go on failing.
LASTING_SIGNIFICANCE = 0.01
# The error rate must also exceed both FACTOR times the usual rate, and LEAST_SHARE.
FACTOR, LEAST_SHARE = 2, 0.01
# A client with so many times the errors of the others may be a bot.
BOT_FACTOR = 3
SHOWN_PAGES = 5


class Rate(NamedTuple):
    """How many of some requests have failed."""

    failed: int
    requests: int

    @classmethod
    def of(
        cls, requests: Sequence[RequestGroup], unserved: Collection[RequestGroup] = ()
    ) -> "Rate":
        """Other refusals than those in `unserved`, and the visitors' own aborts, are left out."""
        failed = total(each for each in requests if each.has_failed or each in unserved)
        return cls(failed, failed + total(each for each in requests if each.is_served))

    @property
    def share(self) -> float:
        return self.failed / max(self.requests, 1)

    def __str__(self) -> str:
        return f"{self.failed} of {self.requests} requests"


# The usual rate of pages whose log has fewer requests than this, and no errors.
ASSUMED = Rate(1, 100)


def _log_choose(n: int, k: int) -> float:
    return lgamma(n + 1) - lgamma(k + 1) - lgamma(n - k + 1)


def chance(rate: Rate, usual: Rate) -> float:
    """Return the p-value of Fisher's exact test (one-sided).

    This is the probability of at least that many failures if both rates are really the same.
    """
    both = rate.failed + usual.failed
    all_ways = _log_choose(rate.requests + usual.requests, both)
    return sum(
        exp(_log_choose(rate.requests, own) + _log_choose(usual.requests, both - own) - all_ways)
        for own in range(rate.failed, min(both, rate.requests) + 1)
    )


def _is_worse(rate: Rate, usual: Rate, significance: float = SIGNIFICANCE) -> bool:
    is_high = rate.share > max(FACTOR * usual.share, LEAST_SHARE)
    return is_high and chance(rate, usual) < significance


def _without_bots(
    requests: Sequence[RequestGroup], unserved: Collection[RequestGroup], traffic: Counter[str]
) -> Rate:
    """Leave out the errors of the two worst clients, because a bot can provoke errors.

    A client passes for a bot if it has far more errors than the next one, or hardly any successes.
    If the two addresses stand for all visitors, the second one is that next one.
    """
    errors = Counter[str]()
    for each in requests:
        errors[each.client] += each.count if each.has_failed and each not in unserved else 0
    worst = dict(errors.most_common(2))
    rank = 1 if are_visitors(worst, traffic) else 2
    limit = BOT_FACTOR * max(sorted(errors.values(), reverse=True)[rank:], default=0)
    surplus = sum(
        count
        for client, count in worst.items()
        if count > min(limit, BOT_FACTOR * (traffic[client] + 1))
    )
    rate = Rate.of(requests, unserved)
    return Rate(rate.failed - surplus, rate.requests - surplus)


def worse_pages(
    requests: Sequence[RequestGroup],
    usual: Sequence[RequestGroup],
    unserved: Collection[RequestGroup],
) -> list[str]:
    """Return the pages that fail clearly more often than in `usual`, alone or else together.

    `unserved` has the requests to pages that had stopped serving anybody.
    """
    pages, usual_pages, traffic = by_page(requests), by_page(usual), traffic_of([*usual, *requests])
    # nginx logs a long poll's quick failures long before its successes, so estimate those.
    length = seconds_of(requests) / seconds_of(usual)
    still_open = {
        page: max(round(total(own) * length) - total(pages[page]), 0)
        for page, own in usual_pages.items()
        if not is_quick(own)
    }

    def is_worse(own: Sequence[RequestGroup], usual_rate: Rate) -> bool:
        failed, logged = _without_bots(own, unserved, traffic)
        unlogged = sum(still_open.get(page, 0) for page in {each.page for each in own})
        return failed >= LEAST_FAILURES and _is_worse(Rate(failed, logged + unlogged), usual_rate)

    failing = list(failures_by_page(requests, unserved))
    if worse := [page for page in failing if is_worse(pages[page], Rate.of(usual_pages[page]))]:
        return worse
    return failing if is_worse(requests, _or_assumed(Rate.of(usual))) else []


def goes_on_failing(
    pages: Collection[str],
    requests: Sequence[RequestGroup],
    usual: Sequence[RequestGroup],
    unserved: Collection[RequestGroup],
) -> bool:
    """Return whether the result of `worse_pages` holds for further requests."""
    own = [each for each in requests if each.page in pages]
    rate = _without_bots(own, unserved, traffic_of([*usual, *requests]))
    usual_rate = _or_assumed(Rate.of([each for each in usual if each.page in pages]))
    return rate.failed > 1 and _is_worse(rate, usual_rate, LASTING_SIGNIFICANCE)


def _or_assumed(usual: Rate) -> Rate:
    return ASSUMED if not usual.failed and usual.requests < ASSUMED.requests else usual


def seconds_of(requests: Sequence[RequestGroup]) -> float:
    times = [each.time for each in requests]
    return max(times, default=0) - min(times, default=0) + 1


def broken_pages(requests: Sequence[RequestGroup]) -> set[str]:
    """Return the pages that fail most of these requests, or all of the last ones."""
    return {
        page
        for page, own in by_page(requests).items()
        if Rate.of(own).share > 1 / 2
        or total(takewhile(lambda each: not each.is_served, reversed(own))) >= LEAST_FAILURES
    }


def failures_by_page(
    requests: Sequence[RequestGroup], unserved: Collection[RequestGroup] = ()
) -> dict[str, Rate]:
    """Return the rate of each page that has failures, with the most failures first."""
    rates = ((page, Rate.of(own, unserved)) for page, own in by_page(requests).items())
    return dict(sorted((e for e in rates if e[1].failed), key=lambda each: -each[1].failed))


def failure_lines(
    requests: Sequence[RequestGroup], unserved: Collection[RequestGroup] = ()
) -> list[str]:
    rates = list(failures_by_page(requests, unserved).items())[:SHOWN_PAGES]
    return [f"{page}: {rate.failed} of {rate.requests} failed" for page, rate in rates]
