"""Tracks each page's responses in the access log, to detect pages that have stopped working.

A "refusal" is a 4xx response from the app. A page's history also shows whether the page is normally
fast. Callers need that to distinguish a page that hangs from a page that is always slow, as in long
polling.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from urllib.parse import unquote

from roles.agent.access_log.requests import ABANDONED, NOTHING, SLOW_SECONDS, WEBSOCKET

NOT_FOUND, GONE = 404, 410
# Matches assets with a version or hash in their name, such as app-3f9a1c2e.js. A release renames
# such files while open browser tabs still request the old names, so their 404s don't count as
# refusals.
VERSIONED_FILE = re.compile(
    r"(\d.*|[-.][\w-]{8,}(\.\w+)*)\.(m?js|css|map|wasm|woff2?|ttf|png|jpe?g|gif|svg|webp|avif|ico)$"
)
# A page with at least this share of slow responses is slow by design, as in long polling.
SLOW_SHARE = 0.25
# The p-value below which a page counts as broken. The p-value is the probability that a working
# page would produce the observed streak of refusals by chance.
SIGNIFICANCE = 1e-4
# A page counts as broken only if the streak has at least this many refusals, and lasts this long.
LEAST_REFUSALS, LEAST_SECONDS = 5, 5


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
        if self.status == GONE or (
            self.status == NOT_FOUND and VERSIONED_FILE.search(self.example)
        ):
            return False
        return 400 <= self.status < ABANDONED and self.upstream != NOTHING

    @property
    def page(self) -> str:
        """The method and the path, as text that is safe to print."""
        text = f"{self.method} {unquote(self.path)}"
        return text if text.isprintable() else f"{self.method} {self.path}"

    def is_among(self, patterns: Iterable[str]) -> bool:
        paths = (self.example, unquote(self.example))
        return any(fnmatchcase(path, pattern) for pattern in patterns for path in paths)


@dataclass
class PageHistory:
    """The statistics of one page's responses.

    Time is measured with a counter that advances by 1 for each second in which the site had
    traffic. An hour without visitors therefore doesn't count as an hour of failure. `served_at`,
    `streak_began` and the argument `now` are values of this counter.
    """

    served: int = 0
    slow: int = 0
    served_at: int = 0
    refused: int = 0
    # The streak consists of the refusals since the page's last success, counted per client.
    streak: Counter[str] = field(default_factory=Counter)
    streak_began: int = 0
    last_refused: RequestGroup | None = None
    has_stopped: bool = False

    @property
    def is_quick(self) -> bool:
        return self.slow < SLOW_SHARE * self.served

    def serve(self, requests: RequestGroup, now: int) -> None:
        self.served += requests.count
        self.slow += requests.count if requests.is_slow else 0
        self.served_at, self.has_stopped = now, False
        self.streak.clear()

    def refuse(self, requests: RequestGroup, now: int) -> None:
        if not self.streak:
            self.streak_began = now
        self.refused += requests.count
        self.streak[requests.client] += requests.count
        self.last_refused = requests
        if self.is_quick and not self.has_stopped and now - self.streak_began >= LEAST_SECONDS:
            self.has_stopped = self._is_streak_significant(now)

    def _is_streak_significant(self, now: int) -> bool:
        """Return whether the current streak of refusals is statistically significant.

        Two probabilities must both be below SIGNIFICANCE. `by_refusals` is the probability that the
        page refuses this many requests in a row, given its earlier rate of refusals. `by_silence`
        is the probability that the page goes this long without a success, given its earlier
        successes.

        The client with the most refusals is left out of the streak, because a single client can
        provoke any number of 4xx responses from a working page.
        """
        refusals = self.streak.total() - max(self.streak.values())
        earlier = self.refused - self.streak.total()
        by_refusals = ((earlier + 1) / (earlier + self.served + 2)) ** refusals
        by_silence = (self.served_at / now) ** self.served
        return refusals >= LEAST_REFUSALS and max(by_refusals, by_silence) < SIGNIFICANCE


class PageHistories(defaultdict[str, PageHistory]):
    """The history of each page.

    `removed` has the path patterns of pages that were removed on purpose. Refusals of these pages
    are ignored.
    """

    def __init__(self, removed: Iterable[str] = ()) -> None:
        super().__init__(PageHistory)
        self.removed, self._seconds = list(removed), set[int]()

    def add(self, requests: Iterable[RequestGroup]) -> None:
        for each in sorted(requests, key=lambda each: each.time):
            self._seconds.add(int(each.time))
            if each.status < 400 and each.upstream != NOTHING:
                self[each.page].serve(each, len(self._seconds))
            elif each.is_refused and not each.is_among(self.removed):
                self[each.page].refuse(each, len(self._seconds))

    def refusing(self) -> list[RequestGroup]:
        """Return the last refusal of each page that used to work and now refuses all requests."""
        return [
            each.last_refused for each in self.values() if each.has_stopped and each.last_refused
        ]
