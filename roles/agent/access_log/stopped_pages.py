"""Finds busy pages that have stopped serving anybody.

A bot can add failures, but it can't keep the other visitors from being served. So the failures of
such a page count even if they come from one address, which in an office stands for all visitors.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from http import HTTPStatus
from itertools import groupby
from math import log1p

from roles.agent.access_log.pages import RequestGroup, by_page, is_quick, total

# A page has stopped if it has missed so many successes, at the rate of its last RECENT_SUCCESSES.
SURELY_MISSED, RECENT_SUCCESSES = 12, 200
# Fewer are enough if the failures come at about that rate, because a bot sends far more. If the
# page has served somebody since, it must still have missed PROBABLY_MISSED.
FLOOD_FACTOR, PROBABLY_MISSED = 3, 3
# Fewer failures than these may be a coincidence.
LEAST_FAILURES, LEAST_SECONDS = 3, 3
# So many addresses are more than a few bots, or the open tabs of users who have logged out.
MANY_CLIENTS = 5
NO_SUCH_PAGE = (HTTPStatus.NOT_FOUND, HTTPStatus.METHOD_NOT_ALLOWED)


def traffic_of(requests: Iterable[RequestGroup]) -> Counter[str]:
    """Count the served requests of each client."""
    traffic = Counter[str]()
    for each in requests:
        traffic[each.client] += each.count if each.is_served else 0
    return traffic


def are_visitors(clients: Collection[str], traffic: Counter[str]) -> bool:
    """Return whether clients stand for the site's visitors: they are many, or make most traffic."""
    own = sum(traffic[each] for each in clients)
    return len(clients) >= MANY_CLIENTS or 2 * own > traffic.total()


def unserved(requests: Sequence[RequestGroup], removed: Sequence[str] = ()) -> set[RequestGroup]:
    """Return the requests that have failed, hung or been refused because their page had stopped.

    `removed` has the path patterns of the pages that refuse their visitors on purpose.
    """

    def is_unserved(each: RequestGroup) -> bool:
        is_refused = each.is_refused and not each.is_among(removed)
        return each.has_failed or each.is_abandoned_after_wait or is_refused

    found, traffic = set[RequestGroup](), traffic_of(requests)
    for own in by_page(each for each in requests if each.is_served or is_unserved(each)).values():
        served: list[RequestGroup] = []
        for is_served, similar in groupby(own, key=lambda each: each.is_served):
            streak = list(similar)
            if is_served:
                served = (served + streak)[-RECENT_SUCCESSES:]
            elif total(streak) >= LEAST_FAILURES and is_quick(served):
                has_ended = streak[-1] is not own[-1]
                found.update(_due_to_stop(streak, served, traffic, has_ended))
    return found


def _missed_successes(streak: Sequence[RequestGroup], served: Sequence[RequestGroup]) -> float:
    """Return how many requests the page would have served during a streak of failures.

    The logarithm allows for a page that has worked only for a short time, whose rate is uncertain.
    """
    began = max(streak[0].began, served[-1].time)
    seconds, worked_seconds = streak[-1].time - began, max(began - served[0].time, 1)
    return total(served) * log1p(seconds / worked_seconds) if seconds >= LEAST_SECONDS else 0


def _due_to_stop(
    streak: Sequence[RequestGroup],
    served: Sequence[RequestGroup],
    traffic: Counter[str],
    has_ended: bool,
) -> Sequence[RequestGroup]:
    """Return the part of a streak that neither a bot nor a logout is likely to have caused."""
    missed = _missed_successes(streak, served)
    clients, regulars = {each.client for each in streak}, {each.client for each in served}
    if missed >= SURELY_MISSED and len(clients) >= MANY_CLIENTS:
        return streak
    needed = max(total(streak) / FLOOD_FACTOR, PROBABLY_MISSED if has_ended else 0)
    if missed < min(needed, SURELY_MISSED):
        return ()
    # A logout doesn't make a page disappear, although it may hide an object such as /orders/42.
    missing = (each for each in streak if each.status in NO_SUCH_PAGE and "*" not in each.path)
    broken = (each for each in streak if not each.is_refused)
    return [
        *(missing if are_visitors(clients, traffic) else ()),
        *(each for each in broken if each.client in regulars),
    ]
