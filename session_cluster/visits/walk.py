"""Runs a journey: yields its requests, and checks the responses that the caller sends back."""

import re
from collections.abc import Generator, Mapping, Sequence
from dataclasses import dataclass, field
from io import BytesIO
from secrets import token_bytes, token_hex
from typing import Any, Never

import httpx
from PIL import Image

from session_cluster.cluster.journey import UNIQUE, StartPage, Step, substitute
from session_cluster.visits.pages import LoginForm, contains_text, hidden_fields, login_form, title

SIDE = 16
# Yields each request, and receives its response, with the body read.
Steps = Generator[httpx.Request, httpx.Response, None]
MOST_REDIRECTS = 10
SERVER_FAULT = 500
# Spring's names for the CSRF token of scripts (CookieCsrfTokenRepository).
CSRF_COOKIE, CSRF_HEADER = "XSRF-TOKEN", "X-XSRF-TOKEN"
# A form's own token is encoded differently, and Spring would ignore it if the header were set.
CSRF_FIELD = "_csrf"


def new_picture(size: int = 0) -> bytes:
    """Return a random PNG, padded to `size` bytes if it is smaller."""
    stream = BytesIO()
    Image.frombytes("RGB", (SIDE, SIDE), token_bytes(3 * SIDE**2)).save(stream, "PNG")
    png = stream.getvalue()
    # Decoders ignore bytes after a PNG's end, and the site stores them unchanged.
    return png + token_bytes(max(0, size - len(png)))


@dataclass(frozen=True)
class Unique:
    """A visitor's unique text and picture, which identify its session."""

    text: str = field(default_factory=lambda: f"smoke{token_hex(8)}")
    picture: bytes = field(default_factory=new_picture)


class StepFailedError(Exception):
    """An unexpected response to a step.

    `is_passing` is true if a retry may succeed: there was no response, or a server error (5xx).
    """

    def __init__(
        self, number: int, step: Step, expected: str, found: str, is_passing: bool
    ) -> None:
        super().__init__(f"step {number} ({step.request}): expected {expected}, found {found}")
        self.number, self.step = number, step
        self.expected, self.found, self.is_passing = expected, found, is_passing


def _leaves_site(answer: httpx.Response) -> bool:
    assert answer.next_request is not None
    here, there = answer.request.url, answer.next_request.url
    return (there.scheme, there.netloc) != (here.scheme, here.netloc)


@dataclass
class Walk:
    """One visitor's journey; `secrets` are environment variables of the control machine.

    Raises StepFailedError at the first unexpected response.
    """

    client: httpx.Client | httpx.AsyncClient
    journey: Sequence[Step]
    secrets: Mapping[str, str]
    unique: Unique = field(default_factory=Unique)
    _taken: dict[str, str] = field(default_factory=dict)
    _page: httpx.Response | None = None
    _redirected: bool = False

    def arrive(self) -> Steps:
        """Send all requests."""
        for number in range(1, len(self.journey) + 1):
            yield from self._take(number)

    def look(self) -> Steps:
        """Repeat the last request, which proves that the session still exists."""
        yield from self._take(len(self.journey))

    @property
    def last_path(self) -> str:
        """The path and query of the last request, which may contain a secret."""
        return self._request(self.journey[-1]).url.raw_path.decode()

    @property
    def proof(self) -> bytes:
        """The visitor's content in the session: its picture, or else its text."""
        sends_picture = any(step.file for step in self.journey)
        return self.unique.picture if sends_picture else self.unique.text.encode()

    def _take(self, number: int) -> Steps:
        step = self.journey[number - 1]
        self._redirected = False
        try:
            answer = yield self._request(step)
            redirects = 0
            while step.follows and answer.next_request is not None:
                if isinstance(step, StartPage) and _leaves_site(answer):
                    break
                redirects += 1
                self._check_redirect(number, answer, redirects)
                self._redirected = True
                answer = yield answer.next_request
        except httpx.HTTPError as error:
            found = f"{type(error).__name__} {error}".strip()
            raise StepFailedError(number, step, "a response", found, is_passing=True) from None
        self._check(number, answer)
        for name, pattern in step.takes.items():
            match = re.search(pattern, answer.text)
            if match is None:
                self._fail(number, answer, f"text that matches {pattern!r}", "none")
            self._taken[name] = match[1]
        self._page = answer

    def _request(self, step: Step) -> httpx.Request:
        values = self._values
        content: dict[str, Any] = {}
        path, form = substitute(step.path, values), substitute(step.form, values)
        if step.login:
            path, *names = login_form(self._page, path) if self._page else LoginForm(path)
            form |= zip(names, substitute(step.login, values), strict=True)
        if step.json_body is not None:
            content["json"] = substitute(step.json_body, values)
        elif step.method != "GET":
            hidden = hidden_fields(self._page, path) if self._page is not None else {}
            content["data"] = hidden | form
        if step.file:
            name = f"{self.unique.text}.png"
            content["files"] = {
                each: (name, self.unique.picture, "image/png") for each in step.file
            }
        tokens = [each.value for each in self.client.cookies.jar if each.name == CSRF_COOKIE]
        needs_token = step.method != "GET" and CSRF_FIELD not in content.get("data", {})
        headers = {CSRF_HEADER: tokens[-1] or ""} if tokens and needs_token else {}
        return self.client.build_request(step.method, path, headers=headers, **content)

    @property
    def _values(self) -> dict[str, str]:
        return {
            UNIQUE: self.unique.text,
            **{f"{{{name}}}": value for name, value in self._taken.items()},
            **{f"{{env:{name}}}": value for name, value in self.secrets.items()},
        }

    def _check_redirect(self, number: int, answer: httpx.Response, redirects: int) -> None:
        assert answer.next_request is not None
        there = answer.next_request.url
        if _leaves_site(answer):
            self._fail(number, answer, "a redirect within this site", f"one to {there}")
        if redirects > MOST_REDIRECTS:
            found = f"another to {there.path}"
            self._fail(number, answer, f"at most {MOST_REDIRECTS} redirects", found)

    def _check(self, number: int, answer: httpx.Response) -> None:
        step, values = self.journey[number - 1], self._values
        if not step.accepts(answer.status_code):
            self._fail(number, answer, step.expected_status, f"status {answer.status_code}")
        if step.shows is not None and not contains_text(answer, substitute(step.shows, values)):
            self._fail(number, answer, f"a page that shows {step.shows}", "one that does not")
        if step.gives is not None:
            wanted = self.proof if step.gives == UNIQUE else substitute(step.gives, values).encode()
            if answer.content != wanted:
                found = f"{len(answer.content):,} other bytes"
                self._fail(number, answer, f"{step.gives}, {len(wanted):,} bytes", found)

    def _fail(self, number: int, answer: httpx.Response, expected: str, found: str) -> Never:
        page = title(answer)
        where = f' on the page "{page}"' if page else ""
        # Only after a redirect, because the step's own path may contain a secret.
        via = f" from {answer.request.url.path}" if self._redirected else ""
        step = self.journey[number - 1]
        is_passing = answer.status_code >= SERVER_FAULT
        raise StepFailedError(number, step, expected, f"{found}{via}{where}", is_passing)
