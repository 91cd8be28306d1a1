"""Decides whether a start page has a worse HTTP status than before.

Start pages are the URLs, such as /, that the kit requests through nginx to check the site. Each
deploy records their statuses on the load balancers, for later comparison.
"""

import json
from collections.abc import Iterable
from enum import IntEnum
from fnmatch import fnmatchcase
from typing import NamedTuple
from urllib.parse import unquote

from roles.agent.entrance.requests import ProbeRequest, request_from
from roles.agent.machine.network import TIMED_OUT, ProbeResponse

# The name of the file with the recorded statuses, in the app's state folder.
RECORD = "start-pages"
TOO_MANY_REQUESTS, UNAVAILABLE = 429, 503


class Condition(IntEnum):
    """The state of a page, ordered from the worst to the best."""

    BROKEN = 0
    MISSING = 1
    PROTECTED = 2
    SERVED = 3


class ProbedStartPage(NamedTuple):
    """A page to probe. `name` identifies it even if the port, scheme or host name changes."""

    name: str
    request: ProbeRequest
    # The previously recorded HTTP status, or 0 if there is none.
    status: int = 0


class IgnoredStatuses(NamedTuple):
    """The settings under which an error status is expected, and is not a failure.

    With `maintenance`, any page may return 503. A page whose path matches a glob pattern in
    `removed_pages` may return any 4xx status.
    """

    maintenance: bool
    removed_pages: Iterable[str]


def condition_of(status: int) -> Condition:
    if status <= TIMED_OUT or status >= 500:
        return Condition.BROKEN
    if status in (401, 403):
        return Condition.PROTECTED
    return Condition.MISSING if status >= 400 else Condition.SERVED


def is_loop(request: ProbeRequest, response: ProbeResponse) -> bool:
    """Return whether a page redirects to itself endlessly.

    A redirect that sets a cookie doesn't count, because the page may respond differently once the
    client sends that cookie.
    """
    is_redirect = 300 <= response.status < 400
    return is_redirect and response.location == request.url and not response.cookies


def status_of(request: ProbeRequest, response: ProbeResponse) -> int:
    """Return the response's status, or 508 (Loop Detected) for a redirect loop."""
    return 508 if is_loop(request, response) else response.status


def shown(request: ProbeRequest, response: ProbeResponse) -> str:
    return "a redirect to itself" if is_loop(request, response) else response.shown_status


def has_failed(page: ProbedStartPage, response: ProbeResponse, excuses: IgnoredStatuses) -> bool:
    """Return whether a response is worse than the page's recorded status."""
    status, path = status_of(page.request, response), page.request.path.partition("?")[0]
    if TOO_MANY_REQUESTS in (status, page.status):
        return False
    if status == UNAVAILABLE and excuses.maintenance:
        return False
    if 400 <= status < 500 and any(fnmatchcase(unquote(path), p) for p in excuses.removed_pages):
        return False
    return condition_of(status) < condition_of(page.status)


def record_text(pages: Iterable[ProbedStartPage]) -> str:
    return json.dumps(list(pages))


def recorded_pages(text: str) -> list[ProbedStartPage]:
    """Parse the recorded pages. Return [] for a corrupt file, which the next deploy replaces."""
    try:
        rows = json.loads(text)
        return [
            ProbedStartPage(name, request_from(request), status) for name, request, status in rows
        ]
    except (ValueError, TypeError):
        return []
