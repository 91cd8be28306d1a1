"""Prints the symptoms in a load balancer's access log, since the last cutover at most."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from roles.agent.access_log.requests import ABANDONED, NOTHING, Request, requests_after
from roles.agent.limits import RECENT_ERRORS_SECONDS
from roles.agent.machine.machine import Machine

MOST_BYTES = 256 * 1024
FEWEST_ERRORS, LEAST_SHARE = 3, 0.03
# Errors are over once this many more would have been expected at their rate.
MISSING_ERRORS = 10
# An outage that has just begun is still a small share, so this many errors count among the last
# requests, or in a row for one page.
BURST, LAST_REQUESTS = 5, 25


class Site(NamedTuple):
    """An app's files on a load balancer."""

    access_log: str
    site_file: str
    state: str


def main(machine: Machine, site: Site) -> None:
    files = machine.files
    log, cutover = files.status(site.access_log), files.status(f"{site.state}/lb")
    if log is None:
        return
    since = max(machine.clock.now() - RECENT_ERRORS_SECONDS, cutover.modified if cutover else 0)
    end = files.read(site.access_log, max(0, log.size - MOST_BYTES), MOST_BYTES) or b""
    in_maintenance = "\n# Maintenance: on" in f"\n{files.text(site.site_file)}"
    requests = [
        each
        for each in requests_after(since, end.split(b"\n"))
        if each.status != ABANDONED and not (in_maintenance and each.upstream == NOTHING)
    ]
    for symptom in (*_many_errors(requests), *_failing_page(requests)):
        machine.say(f"symptom degraded lb {symptom}")


def _many_errors(requests: Sequence[Request]) -> Iterator[str]:
    total = len(requests)
    failed = [number for number, each in enumerate(requests, 1) if each.status >= 500]
    if len(failed) < FEWEST_ERRORS:
        return
    if (total - failed[-1]) * len(failed) / (failed[-1] - failed[0] + 1) >= MISSING_ERRORS:
        return
    if len(failed) >= LEAST_SHARE * total:
        yield f"errors {len(failed)} {total}"
    elif len(failed) >= BURST and total - failed[-BURST] < LAST_REQUESTS:
        yield f"errors {BURST} {total - failed[-BURST] + 1}"


def _failing_page(requests: Sequence[Request]) -> Iterator[str]:
    streaks: dict[str, int] = {}
    for each in requests:
        if not _has_reached_no_server(each):
            page = f"{each.method} {each.group}"
            streaks[page] = streaks.get(page, 0) + 1 if each.status >= 500 else 0
    longest, page = max(((streak, page) for page, streak in streaks.items()), default=(0, ""))
    if longest >= BURST:
        yield f"page {longest} {page}"


def _has_reached_no_server(request: Request) -> bool:
    """That is not the fault of a page. Earlier kits logged the error page instead."""
    is_error_page = request.group.startswith("/_errors/")
    is_unanswered = request.was_retried or request.upstream == NOTHING or is_error_page
    return request.status >= 502 and is_unanswered
