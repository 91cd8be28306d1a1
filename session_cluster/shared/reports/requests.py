"""Counts the served and failed requests in an access log, in total and over time."""

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from math import ceil
from typing import Any

from roles.agent.access_log.pages import RequestGroup, by_page, is_quick, total
from roles.agent.access_log.requests import ABANDONED, REDIRECTS
from roles.agent.access_log.stopped_pages import unserved

MOST_BARS, MOST_PAGES = 120, 10
# The label in the report's chart for requests to which no app server responded. All other requests
# are labelled with a release.
NGINX = "nginx alone"


@dataclass(frozen=True)
class ClassifiedRequests:
    """The requests during a run (one execution of a command), classified as served or failed.

    `abandoned` counts all requests that the client cancelled. A cancelled request is never in
    `served`. It is in `failed` if the client had waited long for a page that isn't normally slow.
    """

    served: Sequence[RequestGroup] = ()
    failed: Sequence[RequestGroup] = ()
    abandoned: int = 0
    longest_wait_seconds: float = 0


def needs_earlier_requests(requests: Iterable[RequestGroup]) -> bool:
    return any(each.is_abandoned_after_wait or each.is_refused for each in requests)


def classify_requests(
    requests: Sequence[RequestGroup],
    earlier: Sequence[RequestGroup],
    began: float,
    removed_pages: Sequence[str] = (),
    refusing: Collection[str] = (),
) -> ClassifiedRequests:
    """Classify a run's requests as served or failed.

    `earlier` has requests from before the run, which show how each page normally responds.
    `refusing` lists the pages that began to return a 4xx status or a redirect after the cutover. On
    these pages, 4xx responses and redirects count as failed.
    """
    stopped = unserved([*earlier, *requests], removed_pages)
    # The pages that were already slow before the run, such as long polls. If a client gives up on
    # such a page, the request doesn't count as failed.
    slow_pages = {
        page
        for page, own in by_page(earlier).items()
        if any(each.is_slow for each in own) and not is_quick(own)
    }

    def has_failed(each: RequestGroup) -> bool:
        if each.status in REDIRECTS:
            return each.page in refusing
        is_refused = each.is_refused and (each.page in refusing or each in stopped)
        return (
            each.has_failed
            or is_refused
            or (each.is_abandoned_after_wait and each.page not in slow_pages)
        )

    # If a request began before the run, count only the part of its wait that fell within the run.
    # The two extra seconds allow for timestamps that are rounded down to whole seconds.
    waits = (min(each.longest_wait_seconds, each.time + 2 - began) for each in requests)
    return ClassifiedRequests(
        [each for each in requests if each.status < ABANDONED and not has_failed(each)],
        list(filter(has_failed, requests)),
        total(each for each in requests if each.status == ABANDONED),
        round(max(waits, default=0), 3),
    )


def counts_of(visited: ClassifiedRequests | None) -> dict[str, float | None]:
    if visited is None:
        return dict.fromkeys(counts_of(ClassifiedRequests()))
    return {
        "served": total(visited.served),
        "failed": total(visited.failed),
        "given_up": total(each for each in visited.failed if each.is_abandoned_after_wait),
        "refused": total(each for each in visited.failed if each.status < ABANDONED),
        "abandoned": visited.abandoned,
        "longest_wait_seconds": visited.longest_wait_seconds,
    }


def timeline(
    visited: ClassifiedRequests,
    releases: Sequence[tuple[float, str, str]],
    began: float,
    seconds: int,
) -> dict[str, Any]:
    """Return each release's served and failed requests per time interval, for the report's chart.

    `releases` records when each upstream address began to serve a release. The entries are (Unix
    time, address, release), oldest first.
    """
    step = ceil((seconds + 1) / MOST_BARS)
    bars = seconds // step + 1
    counts = defaultdict[str, dict[str, list[int]]](
        lambda: {"served": [0] * bars, "failed": [0] * bars}
    )
    failed = set(visited.failed)
    for each in sorted([*visited.served, *visited.failed], key=lambda each: each.time):
        # Find the release that the request's upstream was running at the time. The log rounds its
        # timestamps down, so the true time may be up to one second after `each.time`.
        names = (
            name
            for at, to, name in reversed(releases)
            if to == each.upstream and at < each.time + 1
        )
        bar = min(bars - 1, max(0, int(each.time - began) // step))
        counts[next(names, NGINX)]["failed" if each in failed else "served"][bar] += each.count
    return {"step_seconds": step, "releases": dict(counts)}


def failed_pages(requests: Iterable[RequestGroup]) -> list[dict[str, object]]:
    failed = Counter[tuple[str, int]]()
    for each in requests:
        failed[each.page, each.status] += each.count
    return [
        {"page": page, "status": status, "failed": count}
        for (page, status), count in failed.most_common(MOST_PAGES)
    ]
