"""Counts what visitors got during a run, from a load balancer's log."""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass

from roles.agent.access_log.pages import Pages, Requests
from roles.agent.access_log.requests import ABANDONED, REDIRECTS


@dataclass(frozen=True)
class Visited:
    """The requests of a run. Those that visitors have left for their own reasons are neither."""

    served: Sequence[Requests] = ()
    failed: Sequence[Requests] = ()
    abandoned: int = 0
    longest_wait_seconds: float = 0


def total(requests: Iterable[Requests]) -> int:
    return sum(each.count for each in requests)


def needs_earlier_requests(requests: Iterable[Requests]) -> bool:
    return any(each.is_given_up or each.is_refused for each in requests)


def sort_requests(
    requests: Sequence[Requests],
    earlier: Sequence[Requests],
    began: float,
    removed_pages: Iterable[str] = (),
    refusing: Collection[str] = (),
) -> Visited:
    """Sort a run's requests; the watch has found the `refusing` pages."""
    pages, stopped = Pages(removed_pages), set(refusing)
    pages.add(earlier)
    waiting = {each.page for each in earlier if each.is_slow and not pages[each.page].is_quick}
    for each in requests:
        pages.add([each])
        if pages[each.page].has_stopped:
            stopped.add(each.page)

    def has_failed(each: Requests) -> bool:
        if each.status in REDIRECTS:
            return each.page in refusing
        is_refused = each.is_refused and each.page in stopped
        return each.has_failed or is_refused or (each.is_given_up and each.page not in waiting)

    # Of a request from before the run, only the rest counts. The log has whole seconds.
    waits = (min(each.longest_wait_seconds, each.time + 2 - began) for each in requests)
    return Visited(
        [each for each in requests if each.status < ABANDONED and not has_failed(each)],
        list(filter(has_failed, requests)),
        total(each for each in requests if each.status == ABANDONED),
        round(max(waits, default=0), 3),
    )


def counts_of(visited: Visited | None) -> dict[str, float | None]:
    if visited is None:
        return dict.fromkeys(counts_of(Visited()))
    return {
        "served": total(visited.served),
        "failed": total(visited.failed),
        "given_up": total(each for each in visited.failed if each.is_given_up),
        "refused": total(each for each in visited.failed if each.status < ABANDONED),
        "abandoned": visited.abandoned,
        "longest_wait_seconds": visited.longest_wait_seconds,
    }
