"""Whatever a journey is, it can be sent, or is refused in a short message."""

import json
from collections import defaultdict
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from pydantic import ValidationError

from roles.app.limits import MB
from session_cluster.shared.cluster.host_data import data_error
from session_cluster.shared.cluster.journey import (
    METHODS,
    journey_sentence,
    read_journey,
    substitute,
)

TEXTS = st.text(max_size=5) | st.sampled_from(
    ["/", "{unique}", "{a}", "(.)", "(" * 2000, "\ud800", "x" * 5000, f"{{{'x' * 5000}}}"]
)
LEAVES = st.none() | st.integers() | st.floats() | st.binary(max_size=2) | TEXTS
VALUES = st.recursive(
    LEAVES,
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(LEAVES, inner, max_size=2),
    max_leaves=4,
)
FIELDS = st.sampled_from(["form", "login", "file", "json", "json", "status", "shows", "takes"])
STEPS = st.builds(
    lambda method, path, fields: {method: path, **fields},
    st.sampled_from(METHODS),
    st.one_of(st.just("/"), TEXTS.map("/{}".format), VALUES),
    st.dictionaries(FIELDS, VALUES, max_size=2) | st.dictionaries(LEAVES, VALUES, max_size=1),
)
JOURNEYS = VALUES | STEPS | st.lists(STEPS, max_size=2).map(lambda steps: [*steps, {"get": "/"}])


def refusal(journey: Any) -> str | None:
    if error := data_error({"journey": journey}):
        return error
    try:
        steps = read_journey(journey)
    except ValidationError as refused:
        error = refused.errors()[0]
        if error["loc"]:
            return journey_sentence({**error, "loc": ("journey", *error["loc"])})
        return error["msg"]
    for step in steps:
        body = substitute(step.json_body, defaultdict(str))
        json.dumps([body, *step.texts()], allow_nan=False, ensure_ascii=False).encode()
    return None


@pytest.mark.parametrize("examples", [30, pytest.param(400, marks=pytest.mark.thorough)])
def test_any_journey_is_accepted_or_refused_in_a_short_message(examples: int) -> None:
    @settings(derandomize=True, database=None, deadline=None, max_examples=examples)
    @given(JOURNEYS)
    def check(journey: Any) -> None:
        message = refusal(journey) or ""
        assert len(message) < 400 and message.isprintable()

    check()


def nested(levels: int, width: int) -> Any:
    body: Any = "a"
    for _ in range(levels):
        body = [body] * width
    return [{"post": "/", "json": body}, {"get": "/"}]


@pytest.mark.parametrize(
    ("journey", "expected"),
    [
        ([{"get": "/"}] * 1001, "1,000 steps, not 1,001"),
        ([{"get": "/", "shows": "a" * MB}], "1 MB"),
        (nested(200, 1), "100 levels of nesting"),
        (nested(6, 7), "100,000 values"),
    ],
)
def test_journey_beyond_a_limit_is_refused(journey: Any, expected: str) -> None:
    assert data_error({"journey": journey}) == f"journey is too large: expected at most {expected}."


def test_journey_may_have_a_thousand_steps() -> None:
    assert refusal([{"get": "/"}] * 1000) is None
