"""Reports recent errors in nginx's access log.

Errors from before the kit's last change of nginx's configuration, such as a cutover, are ignored.
"""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from roles.agent.access_log.cut_off import with_cut_off
from roles.agent.access_log.pages import RequestGroup, by_page, is_quick
from roles.agent.access_log.requests import ABANDONED, NOTHING, LoggedRequest, requests_after
from roles.agent.access_log.stopped_pages import unserved
from roles.agent.health.symptoms import Symptom, Symptoms
from roles.agent.limits import RECENT_ERRORS_SECONDS
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine

MOST_BYTES = 256 * 1024
# Samples from older parts of the log show which pages used to work. Each sample is FURTHER times as
# far from the end of the log as the previous sample.
SAMPLE_BYTES, FURTHER = 64 * 1024, 4
# Report an outage if at least this number and this share of the recent requests have failed.
FEWEST_ERRORS, LEAST_SHARE = 3, 0.03
# Decides how many successful requests in a row end an outage. If every request was failing, 10
# successes are enough. If only one request in ten was failing, 100 successes are needed.
RECOVERY_THRESHOLD = 10
# Just after an outage begins, the share of failed requests is still below LEAST_SHARE. So an outage
# is also reported if BURST of the last LAST_REQUESTS requests have failed, or if one page has
# failed BURST times in a row.
BURST, LAST_REQUESTS = 5, 25


class RecentErrorsInputs(NamedTuple):
    """The site's paths on a load balancer, and the pages that were removed on purpose.

    `removed_pages` has the path patterns from the setting of that name, one per line.
    """

    access_log: str
    error_log: str
    site_file: str
    state: str
    removed_pages: str


def main(machine: Machine, site: RecentErrorsInputs) -> Symptoms:
    files = machine.files
    log, cutover = files.status(site.access_log), files.status(f"{site.state}/lb")
    if log is None:
        return Symptoms(())
    since = max(machine.clock.now() - RECENT_ERRORS_SECONDS, cutover.modified if cutover else 0)
    end = files.read(site.access_log, max(0, log.size - MOST_BYTES), MOST_BYTES) or b""
    in_maintenance = "\n# Maintenance: on" in f"\n{files.text(site.site_file)}"
    last = list(with_cut_off(requests_after(0, end.split(b"\n")), files, site.error_log))
    recent = [each for each in last if each.time.timestamp() > since]
    needs_history = any(400 <= each.status <= ABANDONED for each in recent)
    history = [*_samples(files, site.access_log), *last] if needs_history else []
    groups = list(map(_as_group, history))
    quick = {page for page, own in by_page(groups).items() if is_quick(own)}
    requests = [
        each
        for each in recent
        if each.status != ABANDONED or _has_hung(_as_group(each), quick)
        if not (in_maintenance and each.upstream == NOTHING)
    ]
    refusals = [
        f"{each.method} {each.path} has worked, and now refuses its visitors with {each.status} "
        "(if that is intended, add it to removed_pages)"
        for each in _refusing(groups, site.removed_pages.splitlines())
        if each.time > since
    ]
    sentences = (*_many_errors(requests), *_failing_page(requests), *refusals[:3])
    return Symptoms(tuple(Symptom("lb", is_down=False, sentence=each) for each in sentences))


def _as_group(each: LoggedRequest) -> RequestGroup:
    who = (each.time.timestamp(), each.upstream, each.status, each.client)
    return RequestGroup(
        *who, each.method, each.group, each.path, 1, each.seconds, each.wait_seconds
    )


def _has_hung(request: RequestGroup, quick_pages: set[str]) -> bool:
    return request.is_abandoned_after_wait and request.page in quick_pages


def _refusing(requests: Sequence[RequestGroup], removed: Sequence[str]) -> list[RequestGroup]:
    """Return the last refusal of each page that has stopped, and has served nobody since."""
    stopped = unserved(requests, removed)
    pages = by_page(each for each in requests if each.is_served or each in stopped)
    return [own[-1] for own in pages.values() if own[-1].is_refused]


def _samples(files: Files, log: str) -> Iterator[LoggedRequest]:
    for path, back in ((log, MOST_BYTES), (f"{log}.1", 0)):
        size = status.size if (status := files.status(path)) else 0
        while (end := size - back) > 0:
            sample = files.read(path, max(0, end - SAMPLE_BYTES), min(end, SAMPLE_BYTES)) or b""
            yield from requests_after(0, sample.split(b"\n"))
            back = FURTHER * max(back, SAMPLE_BYTES)


def _many_errors(requests: Sequence[LoggedRequest]) -> Iterator[str]:
    total = len(requests)
    failed = [number for number, each in enumerate(requests, 1) if each.status >= ABANDONED]
    if len(failed) < FEWEST_ERRORS:
        return
    if (total - failed[-1]) * len(failed) / (failed[-1] - failed[0] + 1) >= RECOVERY_THRESHOLD:
        return
    if len(failed) >= LEAST_SHARE * total:
        yield f"{len(failed)} of the last {total} requests have failed"
    elif len(failed) >= BURST and total - failed[-BURST] < LAST_REQUESTS:
        yield f"{BURST} of the last {total - failed[-BURST] + 1} requests have failed"


def _failing_page(requests: Sequence[LoggedRequest]) -> Iterator[str]:
    streaks: dict[str, int] = {}
    for each in requests:
        if not _has_reached_no_server(each):
            page = f"{each.method} {each.group}"
            streaks[page] = streaks.get(page, 0) + 1 if each.status >= ABANDONED else 0
    longest, page = max(((streak, page) for page, streak in streaks.items()), default=(0, ""))
    if longest >= BURST:
        yield f"the last {longest} requests for {page} have failed"


def _has_reached_no_server(request: LoggedRequest) -> bool:
    """Return whether a request failed because no upstream responded.

    Such a failure doesn't show that the requested page is broken.
    """
    is_unanswered = request.was_retried or request.upstream == NOTHING
    return request.status >= 502 and is_unanswered
