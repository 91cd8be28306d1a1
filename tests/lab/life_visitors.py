"""Browsers that stay for a site's whole life, and count up in tests/apps/counter."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from threading import RLock
from time import monotonic, sleep, strftime
from typing import TextIO
from uuid import uuid4

import httpx

from lab.counting import PATIENCE_SECONDS


@dataclass
class Observations:
    """What the browsers have seen during one step."""

    # Each one's start, end, and error or "".
    requests: list[tuple[float, float, str]] = field(default_factory=list)
    # Each one's browser, and the address of its session's server, or "" if that is unknown.
    losses: list[tuple[str, str]] = field(default_factory=list)
    wrong_counts: list[str] = field(default_factory=list)

    @property
    def failures(self) -> list[str]:
        return [error for _, _, error in self.requests if error]


@dataclass
class Journal:
    """Where all browsers record their requests."""

    log: TextIO
    current: Observations = field(default_factory=Observations)

    def end_step(self) -> Observations:
        ended, self.current = self.current, Observations()
        return ended


class Browser:
    """Keeps each cookie until a response deletes it, and logs in again if its session is lost."""

    def __init__(self, name: str, url: str, source: str, journal: Journal) -> None:
        self.name, self._journal, self._lock = name, journal, RLock()
        self._client = httpx.Client(
            base_url=url,
            transport=httpx.HTTPTransport(local_address=source, verify=False),
            # nginx closes idle connections at a reload, and unlike a browser, httpx doesn't retry.
            headers={"Connection": "close"},
            timeout=PATIENCE_SECONDS,
        )
        self._is_logged_in, self._server = False, ""
        # None after a failed request, which may or may not have counted.
        self._count: int | None = 0

    def visit(self, upload_seconds: float = 0) -> None:
        with self._lock:
            if self._is_logged_in:
                self._count_up(upload_seconds)
            if not self._is_logged_in:
                self._log_in()

    def log_out_and_in(self) -> None:
        with self._lock:
            self.visit()
            self._post("/logout")
            self._log_in()

    def sleep_through_step(self) -> None:
        """Forget the session's server, because the step may have moved the session to another."""
        self._server = ""

    def _log_in(self) -> None:
        answer = self._post(f"/login?username={uuid4().hex}&password=secret")
        self._is_logged_in, self._server, self._count = answer is not None, "", None
        if self._is_logged_in:
            self._count_up()

    def _count_up(self, upload_seconds: float = 0) -> None:
        answer = self._post("/count", upload_seconds)
        if answer is None:
            self._count = None
            return
        count, _, server = answer.partition(" ")
        if not count.isdigit():
            self._journal.current.losses.append((self.name, self._server))
            self._is_logged_in = False
            return
        if self._count not in (None, int(count) - 1):
            self._journal.current.wrong_counts.append(f"{self.name}: {count} after {self._count}")
        self._count, self._server = int(count), server

    def _post(self, path: str, upload_seconds: float = 0) -> str | None:
        """Return the page, or None if the request has failed."""

        def slow_body() -> Iterator[bytes]:
            yield b"first"
            sleep(upload_seconds)
            yield b"last"

        cookies = " ".join(f"{each.name}={each.value}" for each in self._client.cookies.jar)
        began, page = monotonic(), ""
        try:
            response = self._client.post(path, content=slow_body() if upload_seconds else None)
            page, error = response.text, str(response.status_code) if response.is_error else ""
        except httpx.TransportError as failure:
            error = repr(failure)
        self._journal.current.requests.append((began, monotonic(), error))
        self._journal.log.write(
            f"{strftime('%T')} {self.name} {path.partition('?')[0]} {monotonic() - began:.1f} s "
            f"[{cookies}] {error or page}\n"
        )
        return None if error else page
