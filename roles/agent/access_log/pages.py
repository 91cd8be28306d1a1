"""Groups of logged requests, and what they say about a page.

A "refusal" is a 4xx response from the app.
"""

import re
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass
from fnmatch import fnmatchcase
from functools import cached_property
from urllib.parse import unquote

from roles.agent.access_log.requests import ABANDONED, NOTHING, SLOW_SECONDS, WEBSOCKET

NOT_FOUND, GONE, TOO_MANY_REQUESTS = 404, 410, 429
# Matches assets with a version or hash in their name, such as app-3f9a1c2e.js. A release renames
# such files while open browser tabs still request the old names, so their 404s don't count as
# refusals.
VERSIONED_FILE = re.compile(
    r"(\d.*|[-.][\w-]{8,}(\.\w+)*)\.(m?js|css|map|wasm|woff2?|ttf|png|jpe?g|gif|svg|webp|avif|ico)$"
)
# A page with at least this share of slow responses is slow by design, as in long polling.
SLOW_SHARE = 0.25


@dataclass(frozen=True)
class RequestGroup:
    """A group of similar requests within one second.

    To keep the number of groups small, ordinary successful requests may be merged regardless of
    their exact status and client. Such a group has the status 200, and "-" as its `example`. Its
    `client` is "-" if the requests came from several clients.
    """

    # A Unix time, by the clock of the machine that evaluates the requests.
    time: float
    # The address and port of the JVM; "-" if nginx itself has responded.
    upstream: str
    status: int
    client: str
    method: str
    # `path` has a * in place of each ID (/orders/*), and `example` is an actual path (/orders/42).
    # Both are percent-encoded.
    path: str
    example: str
    count: int
    longest_seconds: float
    longest_wait_seconds: float

    @property
    def began(self) -> float:
        return self.time - self.longest_seconds

    @property
    def is_served(self) -> bool:
        return self.status < 400 and self.upstream != NOTHING

    @property
    def has_failed(self) -> bool:
        return self.status >= 500

    @property
    def is_slow(self) -> bool:
        return self.longest_seconds >= SLOW_SECONDS or self.status == WEBSOCKET

    @property
    def is_abandoned_after_wait(self) -> bool:
        """Whether the client waited at least SLOW_SECONDS, and then disconnected."""
        return self.status == ABANDONED and self.is_slow

    @property
    def is_refused(self) -> bool:
        """410 says that a page was removed on purpose, and a client earns a 429 by itself."""
        if self.status in (GONE, TOO_MANY_REQUESTS) or (
            self.status == NOT_FOUND and VERSIONED_FILE.search(self.example)
        ):
            return False
        return 400 <= self.status < ABANDONED and self.upstream != NOTHING

    @cached_property
    def page(self) -> str:
        """The method and the path, as text that is safe to print."""
        text = f"{self.method} {unquote(self.path)}"
        return text if text.isprintable() else f"{self.method} {self.path}"

    def is_among(self, patterns: Iterable[str]) -> bool:
        paths = (self.example, unquote(self.example))
        return any(fnmatchcase(path, pattern) for pattern in patterns for path in paths)


def total(requests: Iterable[RequestGroup]) -> int:
    return sum(each.count for each in requests)


def by_page(requests: Iterable[RequestGroup]) -> defaultdict[str, list[RequestGroup]]:
    """Return each page's requests in order. Within a second, the successes come last."""
    pages = defaultdict[str, list[RequestGroup]](list)
    for each in sorted(requests, key=lambda each: (each.time, each.is_served)):
        pages[each.page].append(each)
    return pages


def is_quick(requests: Iterable[RequestGroup]) -> bool:
    """Return whether a page with these requests is known to respond at once, unlike a long poll."""
    served = [each for each in requests if each.is_served]
    return total(each for each in served if each.is_slow) < SLOW_SHARE * total(served)
