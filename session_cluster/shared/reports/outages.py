"""Decides whether the site has had an outage during a run, whatever has caused it."""

from collections.abc import Sequence

from roles.agent.access_log.pages import RequestGroup, by_page, is_quick
from roles.agent.access_log.requests import CUT_OFF
from roles.agent.access_log.stopped_pages import unserved
from session_cluster.shared.reports.error_rates import (
    Rate,
    broken_pages,
    failure_lines,
    worse_pages,
)

# A short outage would vanish in the rate of a long run, so each such period is tested too.
PERIOD_SECONDS = 10
# The site was failing when the run began if this share of its last requests had failed.
LAST_REQUESTS, FAILING_SHARE = 10, 0.2


def was_failing(earlier: Sequence[RequestGroup]) -> bool:
    last = sorted(earlier, key=lambda each: each.time)[-LAST_REQUESTS:]
    return Rate.of(last).share >= FAILING_SHARE


def outage_in(requests: Sequence[RequestGroup], earlier: Sequence[RequestGroup]) -> list[str]:
    """Return the lines that describe an outage, or none. `earlier` shows how the site usually is.

    Only server errors count, and only on pages that have served somebody and weren't broken before.
    """
    working = {each.page for each in [*earlier, *requests] if each.is_served} - broken_pages(
        earlier
    )
    requests = [e for e in requests if e.page in working and (e.is_served or e.has_failed)]
    # The stop of the old JVM may cut off a stream, as every release does.
    streams = {page for page, own in by_page([*earlier, *requests]).items() if not is_quick(own)}
    requests = [e for e in requests if not (e.status == CUT_OFF and e.page in streams)]
    stopped = unserved([*earlier, *requests])
    failures = [each for each in requests if each.has_failed]
    comparisons = [(requests, earlier)]
    for number in {each.time // PERIOD_SECONDS for each in failures}:
        first = min(each.time for each in failures if each.time // PERIOD_SECONDS == number)
        inside = [each for each in requests if first <= each.time < first + PERIOD_SECONDS]
        outside = [each for each in requests if not first <= each.time < first + PERIOD_SECONDS]
        comparisons.append((inside, [*earlier, *outside]))
    if not any(worse_pages(tested, usual, stopped) for tested, usual in comparisons):
        return []
    rates = f"{Rate.of(requests)} failed during the run; before it, {Rate.of(earlier)}"
    return [f"The site has had an outage: {rates}.", *failure_lines(requests)]
