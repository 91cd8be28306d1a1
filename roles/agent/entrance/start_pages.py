"""Decides whether a start page fails, and reads the record of those that have worked."""

import json
from collections.abc import Iterable
from enum import IntEnum
from fnmatch import fnmatchcase
from typing import NamedTuple
from urllib.parse import unquote

from roles.agent.entrance.requests import Request, request_from
from roles.agent.machine.network import TIMED_OUT, Response

# In the app's state folder on a load balancer.
RECORD = "start-pages"
TOO_MANY_REQUESTS, UNAVAILABLE = 429, 503


class Condition(IntEnum):
    """The state of a page, ordered from the worst to the best."""

    BROKEN = 0
    MISSING = 1
    PROTECTED = 2
    SERVED = 3


class StartPage(NamedTuple):
    """A page whose `name` stays the same if the site gets another port, scheme or host name."""

    name: str
    request: Request
    # In a record: the status that it has had.
    status: int = 0


class Excuses(NamedTuple):
    """The settings that let a page refuse its visitors."""

    maintenance: bool
    removed_pages: Iterable[str]


def condition_of(status: int) -> Condition:
    if status <= TIMED_OUT or status >= 500:
        return Condition.BROKEN
    if status in (401, 403):
        return Condition.PROTECTED
    return Condition.MISSING if status >= 400 else Condition.SERVED


def is_loop(request: Request, response: Response) -> bool:
    """A page that sets a cookie first may lead to itself once."""
    is_redirect = 300 <= response.status < 400
    return is_redirect and response.location == request.url and not response.cookies


def status_of(request: Request, response: Response) -> int:
    """Return 508, which means Loop Detected, for a redirect to the page itself."""
    return 508 if is_loop(request, response) else response.status


def shown(request: Request, response: Response) -> str:
    return "a redirect to itself" if is_loop(request, response) else response.shown_status


def has_failed(page: StartPage, response: Response, excuses: Excuses) -> bool:
    """Return whether a page works less well than with its earlier status."""
    status, path = status_of(page.request, response), page.request.path.partition("?")[0]
    if TOO_MANY_REQUESTS in (status, page.status):
        return False
    if status == UNAVAILABLE and excuses.maintenance:
        return False
    if 400 <= status < 500 and any(fnmatchcase(unquote(path), p) for p in excuses.removed_pages):
        return False
    return condition_of(status) < condition_of(page.status)


def record_text(pages: Iterable[StartPage]) -> str:
    return json.dumps(list(pages))


def recorded_pages(text: str) -> list[StartPage]:
    """A damaged record counts as none, and the next deploy replaces it."""
    try:
        rows = json.loads(text)
        return [StartPage(name, request_from(request), status) for name, request, status in rows]
    except (ValueError, TypeError):
        return []
