"""Runs a journey.

The generators in this module do no I/O. They yield each request, and check the response that the
caller sends back.
"""

import re
from collections.abc import Generator, Mapping, Sequence
from dataclasses import dataclass, field
from io import BytesIO
from secrets import token_bytes, token_hex
from string import punctuation
from typing import Any, Never
from urllib.parse import quote

import httpx
from PIL import Image

from roles.app.log import MISSING_PAGE
from session_cluster.shared.cluster.journey import (
    REFUSED_USER,
    TOKEN,
    UNIQUE,
    JourneyStep,
    StartPageStep,
    substitute,
)
from session_cluster.shared.cluster.stored_journey import without_secrets, written_secrets
from session_cluster.shared.visits.failed_step import SentForm, received_lines, sent_lines
from session_cluster.shared.visits.https_only import https_target
from session_cluster.shared.visits.logins import (
    LOGIN_WORDS,
    MOST_REDIRECTS,
    LoginSearch,
    is_same_site,
    sign_of_refusal,
)
from session_cluster.shared.visits.pages import (
    LoginForm,
    contains_text,
    hidden_fields,
    is_error_page,
    is_html,
    login_form,
    title,
)

PICTURE_SIDE_PIXELS = 16
# A generator that yields each request, and receives the response with its body already read.
Steps = Generator[httpx.Request, httpx.Response, None]
SERVER_FAULT = 500
# A shorter cookie or extracted value, such as an order's number, is no secret.
SHORTEST_TOKEN = 12
# The cookie and header that carry the CSRF token for JavaScript clients (Spring's
# CookieCsrfTokenRepository).
CSRF_COOKIE, CSRF_HEADER = "XSRF-TOKEN", "X-XSRF-TOKEN"
# The form field with the CSRF token.
CSRF_FIELD = "_csrf"
NO_FORM = "no page has a login form"
NAME_THE_LOGIN = "Give this step the login page's path, or see docs/journey.md for other logins"


def new_picture(size: int = 0) -> bytes:
    """Return a random PNG, padded to `size` bytes if it is smaller."""
    stream = BytesIO()
    Image.frombytes(
        "RGB", (PICTURE_SIDE_PIXELS, PICTURE_SIDE_PIXELS), token_bytes(3 * PICTURE_SIDE_PIXELS**2)
    ).save(stream, "PNG")
    png = stream.getvalue()
    # The padded picture is still valid, because decoders ignore bytes after a PNG's end.
    return png + token_bytes(max(0, size - len(png)))


@dataclass(frozen=True)
class Unique:
    """A visitor's random text and picture, the values of a journey's {unique} placeholder.

    The journey stores the text or the picture in the session, to recognize the session later.
    """

    text: str = field(default_factory=lambda: f"smoke{token_hex(8)}")
    picture: bytes = field(default_factory=new_picture)


class StepFailedError(Exception):
    """An unexpected response to a step.

    `is_retryable` is true if the error may be temporary: there was no response, or a server error.
    `status` is the HTTP status of the unexpected response, or 0 if there was no response or the
    status is irrelevant.
    """

    # What the step has sent and received, for the operator who corrects the journey.
    details: tuple[str, ...] = ()

    def __init__(
        self,
        number: int,
        step: JourneyStep,
        expected: str,
        found: str,
        is_retryable: bool,
        status: int = 0,
    ) -> None:
        super().__init__(f"step {number} ({step.request}): expected {expected}, found {found}")
        self.number, self.step, self.status = number, step, status
        self.expected, self.found, self.is_retryable = expected, found, is_retryable


class HttpsRequiredError(StepFailedError):
    """The app has redirected a visitor who uses HTTP to HTTPS."""


class ConnectionClosedError(StepFailedError):
    """The server has closed the connection instead of responding."""


class UserRefusedError(StepFailedError):
    """The app has refused the test user's login."""


def _refusal(
    number: int, step: JourneyStep, answers: Sequence[httpx.Response]
) -> StepFailedError | None:
    if not (sign := sign_of_refusal(answers)):
        return None
    found = f"{sign}: {REFUSED_USER} {step.login[0]}"
    return UserRefusedError(number, step, "a login", found, False, answers[-1].status_code)


def _is_login(step: JourneyStep) -> bool:
    """Return whether a step logs in, either with `login` or with an explicit form or JSON POST."""
    looks_like_one = LOGIN_WORDS.search(step.path) or "password" in step.form
    return bool(step.login or (step.method == "POST" and looks_like_one))


def _in_headers(pattern: str, answer: httpx.Response) -> re.Match[str] | None:
    lines = "\n".join(f"{name}: {value}" for name, value in answer.headers.multi_items())
    return re.search(pattern, lines, re.IGNORECASE)


def _leaves_site(answer: httpx.Response) -> bool:
    assert answer.next_request is not None
    return not is_same_site(answer.request.url, answer.next_request.url)


@dataclass(kw_only=True)
class Walk:
    """One visitor's progress through a journey; `secrets` fills {env:NAME} placeholders.

    The methods that run steps raise StepFailedError at the first unexpected response.
    """

    client: httpx.Client | httpx.AsyncClient
    journey: Sequence[JourneyStep]
    secrets: Mapping[str, str]
    unique: Unique = field(default_factory=Unique)
    # A warning that the last step may pass even on an error page. `rule_out_error_page` sets the
    # warning if a nonexistent URL returns a 2xx status and the text that the last step expects.
    doubt: str | None = None
    # The URL that the login was sent to, and the last HTML page since then. The logout needs both.
    login_url: httpx.URL | None = None
    last_html: httpx.Response | None = None
    # The app's responses to nonexistent URLs. Visitors of one JVM share them, because an app may
    # log a stack trace for each such request.
    missing_pages: dict[httpx.URL, httpx.Response] = field(default_factory=dict)
    # Maps a step's number to its response, if the response had status 200 and contained the text in
    # the step's `shows` field. `rule_out_error_page` examines these responses.
    _shown: dict[int, httpx.Response] = field(default_factory=dict)
    # The values that steps have extracted from responses with their `takes` field, by name.
    _taken: dict[str, str] = field(default_factory=dict)
    _page: httpx.Response | None = None
    _redirected: bool = False
    # The error to report if the app seems to have rejected the login. A successful login can look
    # like a rejection, so the journey continues. If a step then gets an unexpected response with a
    # status below 500, this error is raised as the likely cause.
    _refusal: StepFailedError | None = None
    # A note that the credentials were posted although no login form was found. If a step fails
    # afterwards, the note is appended to the error message.
    _missing_form_note: str = ""
    _sent_form: SentForm = field(default_factory=SentForm)

    def arrive(self) -> Steps:
        for number in range(1, len(self.journey) + 1):
            yield from self.take(number)
        self._refusal, self._missing_form_note = None, ""

    def look(self) -> Steps:
        """Repeat the last step, to check that the session still exists."""
        yield from self.take(len(self.journey))

    def can_take(self, step: JourneyStep) -> bool:
        """Return whether this visitor has a value for every placeholder in `step`.

        The step may belong to a journey other than `self.journey`.
        """
        return all(map(self._can_fill, step.texts()))

    def rule_out_error_page(self) -> Steps:
        """Fail if a step of the finished journey has mistaken the app's error page for success.

        An error page may have status 200, and its layout may contain the text that the step
        expects. To see what the error page looks like, this method requests a nonexistent page. It
        then compares that response with the responses that the steps received.
        """
        last = self.journey[-1]
        if not self._shown or self.shows_own_content:
            return
        # Build the URL relative to a page of the app, so that the URL is inside the context path.
        url = self._shown[max(self._shown)].url.join(MISSING_PAGE)
        if url not in self.missing_pages:
            try:
                self.missing_pages[url] = yield self.client.build_request("GET", url)
            except httpx.HTTPError:
                return
        missing = self.missing_pages[url]
        for number, page in self._shown.items():
            if is_error_page(page, missing):
                step, found = self.journey[number - 1], "the app's error page, with status 200"
                expected = f"a page that shows {step.shows}"
                raise StepFailedError(number, step, expected, found, is_retryable=True)
        text = substitute(last.shows, self._values)
        if text and missing.is_success and contains_text(missing, text):
            self.doubt = (
                "the journey may miss errors: a page that doesn't exist also contains "
                f"{last.shows}, with status {missing.status_code}. Let its last step look for a "
                "text that only the working page has (docs/journey.md)."
            )

    @property
    def shows_own_content(self) -> bool:
        """Whether the last step checks for content that is unique to this visitor."""
        return UNIQUE in f"{self.journey[-1].shows}{self.journey[-1].gives}"

    @property
    def last_path(self) -> str:
        """The path and query of the journey's last page.

        The result may contain a secret, because {env:NAME} placeholders are filled in.
        """
        steps = list(filter(self.can_take, self.journey))
        # Skip downloads (steps with a `gives` field). Callers send OPTIONS to the returned path, to
        # make the app load the session without running a controller. That might not work for a
        # download, where the controller can be the only code that loads the session.
        pages = [step for step in steps if step.method == "GET" and step.gives is None]
        return self._request((pages or steps)[-1]).url.raw_path.decode()

    @property
    def has_ended_at_https(self) -> bool:
        """Whether the last step has accepted a redirect to HTTPS, as the default journey does."""
        return self._page is not None and https_target(self._page) is not None

    @property
    def has_token(self) -> bool:
        """Whether a request header carries a value from a response, such as a session token."""
        headers = self._known_headers.values()
        return any(f"{{{name}}}" in value for name in self._taken for value in headers)

    def extra_request(
        self, method: str, path: str = "", form: Mapping[str, str] | None = None
    ) -> httpx.Request:
        """Build a request that isn't a step of the journey, such as a logout.

        The request has the headers of the journey's steps. `path` defaults to `last_path`.
        """
        headers = self._headers(method, self._known_headers, form or {})
        return self.client.build_request(method, path or self.last_path, headers=headers, data=form)

    @property
    def _known_headers(self) -> dict[str, str]:
        """The headers of all steps, except those whose placeholders have no value yet."""
        return {
            name: value
            for step in self.journey
            for name, value in step.headers.items()
            if self._can_fill(value) and name.lower() != "content-type"
        }

    def _can_fill(self, text: str) -> bool:
        return all(token[0] in self._values for token in TOKEN.finditer(text))

    @property
    def proof(self) -> bytes:
        """The unique content that the visitor stores in its session: a picture, or else a text."""
        sends_picture = any(step.file for step in self.journey)
        return self.unique.picture if sends_picture else self.unique.text.encode()

    def take(self, number: int) -> Steps:
        step = self.journey[number - 1]
        self._redirected = False
        try:
            request = (yield from self._login(number)) if step.finds_login else self._request(step)
            if _is_login(step):
                self.login_url, self.last_html = request.url, None
            answers = [answer := (yield request)]
            while step.follows and answer.next_request is not None:
                if isinstance(step, StartPageStep) and _leaves_site(answer):
                    break
                self._check_redirect(number, answer, len(answers))
                self._redirected = True
                answers.append(answer := (yield answer.next_request))
        except httpx.HTTPError as error:
            found = f"{type(error).__name__} {error}".strip()
            is_closed = isinstance(error, httpx.ReadError | httpx.RemoteProtocolError)
            kind = ConnectionClosedError if is_closed else StepFailedError
            raise kind(number, step, "a response", found, is_retryable=True) from None
        if step.login:
            self._refusal = _refusal(number, step, answers)
            if self._refusal:
                self._refusal.details = self._details(number, answer)
        self._check(number, answer)
        for name, pattern in step.takes.items():
            match = re.search(pattern, answer.text) or _in_headers(pattern, answer)
            if match is None:
                self._fail(number, answer, f"text that matches {pattern!r}", "none")
            self._taken[name] = match[1]
        self._page = answer
        if is_html(answer):
            self.last_html = answer
        if step.shows is not None and answer.status_code == httpx.codes.OK:
            self._shown[number] = answer

    def _login(self, number: int) -> Generator[httpx.Request, httpx.Response, httpx.Request]:
        """Find the login page, and return the request that logs in."""
        step = self.journey[number - 1]
        search = LoginSearch(self.client, self._request(step).url)
        self._page = yield from search.page_with_form()
        posting = step.model_copy(update={"method": "POST"})
        if self._page:
            return self._request(posting)
        if url := search.page_without_form():
            self._page = search.seen[url]
            self._missing_form_note = f"; {NO_FORM}, so the login was posted to {url.path}"
            return self._request(posting, url.raw_path.decode())
        self._require_http(number, search.seen[search.start])
        status = search.seen[search.start].status_code
        if status >= SERVER_FAULT:
            self._fail(number, search.seen[search.start], "a page", f"status {status}")
        found = f"none on the {len(search.seen)} pages tried. {NAME_THE_LOGIN}"
        raise StepFailedError(number, step, "a login form", found, False, status)

    def _request(self, step: JourneyStep, path: str = "") -> httpx.Request:
        values = self._values
        content: dict[str, Any] = {}
        path, form = path or substitute(step.path, values), substitute(step.form, values)
        names, hidden = list[str](), dict[str, str]()
        if step.login and not step.finds_login:
            path, *names = (self._page and login_form(self._page, path)) or LoginForm(path)
            form |= zip(names, substitute(step.login, values), strict=True)
        if step.json_body is not None:
            content["json"] = substitute(step.json_body, values)
        elif step.method != "GET":
            hidden = hidden_fields(self._page, path) if self._page is not None else {}
            content["data"] = hidden | form
        self._sent_form = SentForm(
            path=path.partition("?")[0],
            hidden_fields=[name for name in hidden if name not in form],
            login_fields=names,
            page=self._page if "data" in content else None,
        )
        if step.file:
            name = f"{self.unique.text}.png"
            content["files"] = {
                each: (name, self.unique.picture, "image/png") for each in step.file
            }
        headers = self._headers(step.method, step.headers, content.get("data", {}))
        return self.client.build_request(step.method, path, headers=headers, **content)

    def _headers(self, method: str, own: dict[str, str], form: Mapping[str, str]) -> dict[str, str]:
        tokens = [each.value for each in self.client.cookies.jar if each.name == CSRF_COOKIE]
        # Omit the CSRF header if the form already has a token, because Spring would prefer the
        # header. The header carries the cookie's raw token, but Spring Security 6 expects the
        # form's XOR-masked token by default.
        needs_token = method != "GET" and CSRF_FIELD not in form
        headers = {CSRF_HEADER: tokens[-1] or ""} if tokens and needs_token else {}
        for name, value in substitute(own, self._values).items():
            # Percent-encode invalid characters. Otherwise httpx would raise an error that shows the
            # value, which may be a secret.
            headers[name] = quote(value.strip(), safe=f" {punctuation}")
        return headers

    @property
    def _values(self) -> dict[str, str]:
        return {
            UNIQUE: self.unique.text,
            **{f"{{{name}}}": value for name, value in self._taken.items()},
            **{f"{{env:{name}}}": value for name, value in self.secrets.items()},
        }

    def _check_redirect(self, number: int, answer: httpx.Response, redirects: int) -> None:
        assert answer.next_request is not None
        target = answer.next_request.url
        self._require_http(number, answer)
        if _leaves_site(answer):
            self._fail(number, answer, "a redirect within this site", f"one to {target}")
        if redirects > MOST_REDIRECTS:
            found = f"another to {target.path}"
            self._fail(number, answer, f"at most {MOST_REDIRECTS} redirects", found)

    def _require_http(self, number: int, answer: httpx.Response) -> None:
        if target := https_target(answer):
            # Omit the path, which may contain a secret from the journey.
            found = f"a redirect to https://{target.netloc.decode()}"
            step, status = self.journey[number - 1], answer.status_code
            raise HttpsRequiredError(number, step, "a response over HTTP", found, False, status)

    def _check(self, number: int, answer: httpx.Response) -> None:
        step, values = self.journey[number - 1], self._values
        if not step.accepts(answer.status_code):
            self._fail(number, answer, step.expected_status, f"status {answer.status_code}")
        if step.shows is not None and not contains_text(answer, substitute(step.shows, values)):
            self._fail(
                number, answer, f"a page that shows {step.shows}", "a response without that text"
            )
        if step.gives is not None:
            wanted = self.proof if step.gives == UNIQUE else substitute(step.gives, values).encode()
            if answer.content != wanted:
                found = f"{len(answer.content):,} other bytes"
                self._fail(number, answer, f"{step.gives}, {len(wanted):,} bytes", found)

    def _fail(self, number: int, answer: httpx.Response, expected: str, found: str) -> Never:
        if self._refusal and answer.status_code < SERVER_FAULT:
            raise self._refusal
        page = title(answer)
        where = f' on the page "{page}"' if page else ""
        # Print the URL path only if it came from a redirect. A path from the journey may contain a
        # secret, filled in for an {env:NAME} placeholder.
        via = f" from {answer.request.url.path}" if self._redirected else ""
        step = self.journey[number - 1]
        status = answer.status_code
        is_retryable = status >= SERVER_FAULT
        found = f"{found}{via}{where}{self._missing_form_note}"
        error = StepFailedError(number, step, expected, found, is_retryable, status)
        error.details = self._details(number, answer)
        raise error

    def _details(self, number: int, answer: httpx.Response) -> tuple[str, ...]:
        cookies = (each.value or "" for each in self.client.cookies.jar)
        tokens = [each for each in (*cookies, *self._taken.values()) if len(each) >= SHORTEST_TOKEN]
        secrets = [*self.secrets.values(), *map(str, written_secrets(self.journey)), *tokens]
        wanted = substitute(self.journey[number - 1].shows or "", self._values)
        return (
            *sent_lines(without_secrets(self.journey)[number - 1], self._sent_form, secrets),
            *received_lines(answer, wanted, secrets),
        )
