"""Parses and validates the journey: the scripted requests of a test visitor.

The journey's steps create a session, and its last step checks that the session still exists.
"""

import json
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Annotated, Any, Literal, Self

from pydantic import (
    AfterValidator,
    BaseModel,
    BeforeValidator,
    ConfigDict,
    Field,
    StringConstraints,
    TypeAdapter,
    model_validator,
)

from roles.app.limits import JOURNEY_SIZE, MOST_STEPS, LimitError, SizeBudget
from roles.engine.short_messages import shortened, shown
from roles.engine.spelling import percent_encoded

METHODS = ("get", "post", "put", "patch", "delete")
UNIQUE = "{unique}"
# Matches a placeholder in a step, such as {unique} or {env:NAME}. Other braces are literal.
TOKEN = re.compile(r"\{(env:)?([A-Za-z_][A-Za-z0-9_]*)\}")
# Part of the error message for a failed login. Callers search for this text to add advice.
REFUSED_USER = "the app has refused the test user"
FIELDS = "form, login, file, json, headers, status, shows, gives, attribute and takes"
# Describes the valid values of each field of a step, for error messages. pydantic's default
# messages would quote regular expressions and Python errors.
ACCEPTED = {
    "path": "a path that starts with /, without spaces",
    "form": "field names with strings",
    "login": 'a user and a password: ["smoke", "{env:PASSWORD}"]',
    "file": 'one field with the visitor\'s picture: {"image": "{unique}"}',
    "json": "strings, numbers, True, False, None, lists and dictionaries",
    "headers": 'names with one line of ASCII each: {"X-Auth-Token": "{token}"}',
    "status": "a status from 200 to 599",
    "takes": "names (a-z, 0-9, _) with regular expressions of one group",
}


def _pattern(text: str) -> str:
    try:
        groups = re.compile(text).groups
    except (re.error, OverflowError, RecursionError):
        groups = 0
    if groups != 1:
        raise ValueError("a regular expression with one group")
    return text


def _json(body: Any) -> Any:
    try:
        json.dumps(body, allow_nan=False, ensure_ascii=False).encode()
    except TypeError as error:
        raise ValueError(error) from None
    return body


Path = Annotated[str, BeforeValidator(percent_encoded), StringConstraints(pattern=r"^/[!-~]*$")]
Text = Annotated[str, StringConstraints(min_length=1)]
FieldName = Annotated[str, StringConstraints(pattern=r"^[^\x00-\x1f\x7f\"]+$")]
HeaderName = Annotated[str, StringConstraints(pattern=r"^[A-Za-z0-9_-]+$")]
HeaderValue = Annotated[str, StringConstraints(pattern=r"^[!-~]([ -~]*[!-~])?$")]
Taken = Annotated[str, StringConstraints(pattern=r"^[a-z][a-z0-9_]*$")]


class JourneyStep(BaseModel):
    """One request of a journey and the expected response; docs/journey.md explains every field."""

    model_config = ConfigDict(frozen=True, extra="forbid", strict=True, defer_build=True)

    method: Literal["GET", "POST", "PUT", "PATCH", "DELETE"]
    path: Path
    form: dict[FieldName, str] = {}
    login: Annotated[list[str], Field(min_length=2, max_length=2)] = []
    file: Annotated[dict[FieldName, Literal["{unique}"]], Field(max_length=1)] = {}
    json_body: Annotated[Any, AfterValidator(_json)] = Field(default=None, alias="json")
    headers: dict[HeaderName, HeaderValue] = {}
    status: Annotated[int, Field(ge=200, le=599)] | None = None
    shows: Text | None = None
    gives: Text | None = None
    attribute: Text | None = None
    takes: dict[Taken, Annotated[str, AfterValidator(_pattern)]] = {}

    @model_validator(mode="before")
    @classmethod
    def _read(cls, supplied: Any) -> Any:
        """Convert the notation {"post": "/login"} into the fields `method` and `path`."""
        methods = [key for key in METHODS if isinstance(supplied, dict) and key in supplied]
        if len(methods) != 1:
            raise ValueError('one of get, post, put, patch and delete, such as {"get": "/"}')
        fields = {key: value for key, value in supplied.items() if key != methods[0]}
        return {"method": methods[0].upper(), "path": supplied[methods[0]], **fields}

    @model_validator(mode="after")
    def _check_body(self) -> Self:
        has_form, has_json = bool(self.form or self.login or self.file), self.json_body is not None
        if self.method == "GET" and (self.file or has_json or (self.form and not self.login)):
            raise ValueError("no form, file or json in a get: use post")
        if has_form and has_json:
            raise ValueError("either json, or form and file")
        return self

    @property
    def request(self) -> str:
        return f"{self.method} {self.path}"

    @property
    def finds_login(self) -> bool:
        """Return whether the step is a GET with `login`, which must first find the login form.

        Such a step searches the site for the form, starting at `path`, and then posts the form.
        """
        return self.method == "GET" and bool(self.login)

    @property
    def follows(self) -> bool:
        """Return whether to follow redirects, which is the case unless the step expects a 3xx."""
        return self.status is None or not 300 <= self.status < 400

    @property
    def expected_status(self) -> str:
        return f"status {self.status or 200}"

    def accepts(self, status: int) -> bool:
        return status == (self.status or 200)

    def texts(self) -> Iterator[str]:
        """Yield all texts that may contain placeholders."""
        yield from filter(None, (self.path, self.shows, self.gives))
        yield from self.form.values()
        yield from self.login
        yield from self.headers.values()
        yield from self.file.values()
        yield from _texts_in(self.json_body)


class StartPageStep(JourneyStep):
    """The default step for an app without a configured journey: a GET of the start page.

    Any status below 500 passes, because the page may require a login, redirect to another site, or
    not exist.
    """

    @property
    def expected_status(self) -> str:
        return "a status below 500"

    def accepts(self, status: int) -> bool:
        return status < 500


def _texts_in(value: Any) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict):
        for inner in value.values():
            yield from _texts_in(inner)
    elif isinstance(value, list):
        for inner in value:
            yield from _texts_in(inner)


def substitute(value: Any, values: Mapping[str, Any]) -> Any:
    """Replace the placeholders in a text, or in all texts of a JSON structure."""
    if isinstance(value, str):
        return TOKEN.sub(lambda token: str(values[token[0]]), value)
    if isinstance(value, dict):
        return {key: substitute(inner, values) for key, inner in value.items()}
    if isinstance(value, list):
        return [substitute(inner, values) for inner in value]
    return value


def variables(steps: Iterable[JourneyStep]) -> list[str]:
    """Return the variable names in the steps' {env:NAME} placeholders, without duplicates."""
    tokens = (TOKEN.finditer(text) for step in steps for text in step.texts())
    return list(dict.fromkeys(token[2] for found in tokens for token in found if token[1]))


def proves_sessions(steps: Iterable[JourneyStep]) -> bool:
    """Return whether the last step checks the response body, and so can detect a lost session."""
    *_, last = steps
    return last.shows is not None or last.gives is not None


def may_prove_login(steps: Sequence[JourneyStep]) -> bool:
    """Return whether the last step checks content, and an earlier step may have logged in."""
    return len(steps) > 1 and proves_sessions(steps)


def may_have_session(steps: Sequence[JourneyStep]) -> bool:
    """Return whether the journey may create a session that the kit can check later.

    For a configured journey, the result is True only if the last step can detect a lost session.
    For the default journey, the result is always True, because the start page may create a session.
    """
    return isinstance(steps[-1], StartPageStep) or proves_sessions(steps)


def _check(steps: list[JourneyStep]) -> list[JourneyStep]:
    if not steps:
        return steps
    known = {UNIQUE}
    for number, step in enumerate(steps, 1):
        for text in step.texts():
            for token in TOKEN.finditer(text):
                if token[0] not in known and not token[1]:
                    raise ValueError(
                        f"{UNIQUE}, {{env:NAME}} or a value that an earlier step takes, "
                        f"not {shortened(token[0])} (step {number})"
                    )
        known |= {f"{{{name}}}" for name in step.takes}
    if steps[-1].method != "GET":
        raise ValueError("a get as its last step, because every server repeats it")
    if steps[-1].login:
        raise ValueError("a step after the login, which shows that the visitor is logged in")
    return steps


def _steps(supplied: Any) -> Any:
    """Accept a single step as a journey."""
    return [supplied] if isinstance(supplied, dict) else supplied


def size_error(supplied: Any) -> str | None:
    """Return an error message if a journey exceeds the size limits; otherwise return None.

    Call this function before parsing the journey. The limits protect the parser from a journey that
    is huge or too deeply nested.
    """
    steps = _steps(supplied)
    if isinstance(steps, list | tuple) and len(steps) > MOST_STEPS:
        return f"journey is too large: expected at most {MOST_STEPS:,} steps, not {len(steps):,}."
    try:
        SizeBudget(JOURNEY_SIZE).measure(steps)
    except LimitError as error:
        return f"journey is too large: expected {error}."
    return None


Journey = Annotated[list[JourneyStep], BeforeValidator(_steps), AfterValidator(_check)]


def read_journey(supplied: Any) -> list[JourneyStep]:
    return TypeAdapter(Journey).validate_python(supplied)


def journey_sentence(error: Mapping[str, Any]) -> str:
    """Return an error message that names a step's invalid value and the accepted values.

    `error` is the step's entry in pydantic's ValidationError.errors().
    """
    _, number, *inside = error["loc"]
    where = f"journey's step {number + 1}"
    if not inside:
        expected = error.get("ctx", {}).get("error", f"a step with one of {', '.join(METHODS)}")
        return f"{where} is {shown(error['input'])}: expected {expected}."
    field = str(inside[0])
    if error["type"] in ("extra_forbidden", "invalid_key"):
        return f"{where} has {shown(field)}: besides its method, a step can have {FIELDS}."
    expected = ACCEPTED.get(field, "a string")
    return f"{where} has {field} {shown(error['input'])}: expected {expected}."
