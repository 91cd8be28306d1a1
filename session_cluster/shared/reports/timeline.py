"""Sorts a run's requests by release and time."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from math import ceil
from typing import Any

from roles.agent.access_log.pages import Requests
from session_cluster.shared.reports.requests import Visited

MOST_BARS, MOST_PAGES = 120, 10
# Stands for the release of requests that no app server has answered.
NGINX = "nginx alone"


def timeline(
    visited: Visited,
    releases: Sequence[tuple[float, str, str]],
    began: float,
    seconds: int,
) -> dict[str, Any]:
    """Return each release's served and failed requests, in steps of some seconds.

    `releases` has, oldest first, from which time an address has served a release.
    """
    step = ceil((seconds + 1) / MOST_BARS)
    bars = seconds // step + 1
    counts = defaultdict[str, dict[str, list[int]]](
        lambda: {"served": [0] * bars, "failed": [0] * bars}
    )
    failed = set(visited.failed)
    for each in sorted([*visited.served, *visited.failed], key=lambda each: each.time):
        # The log has whole seconds.
        served = (
            name
            for at, to, name in reversed(releases)
            if to == each.upstream and at < each.time + 1
        )
        bar = min(bars - 1, max(0, int(each.time - began) // step))
        counts[next(served, NGINX)]["failed" if each in failed else "served"][bar] += each.count
    return {"step_seconds": step, "releases": dict(counts)}


def failed_pages(requests: Iterable[Requests]) -> list[dict[str, object]]:
    failed = Counter[tuple[str, int]]()
    for each in requests:
        failed[each.page, each.status] += each.count
    return [
        {"page": page, "status": status, "failed": count}
        for (page, status), count in failed.most_common(MOST_PAGES)
    ]
