"""The settings of a journey: validation, defaults and secrets."""

from typing import Any

import pytest

from roles.engine.errors import RefusedError
from session_cluster.shared.cluster.journey import proves_sessions, variables
from session_cluster.shared.cluster.secrets import journey_secrets
from session_cluster.shared.cluster.validation import build_settings
from tests.unit.doubles.examples import defaults


@pytest.mark.parametrize(
    ("steps", "message"),
    [
        ([{}], "step 1 is {}: expected one of get, post, put, patch and delete"),
        (["/"], "step 1 is '/': expected one of get"),
        ([{"get": "/", "post": "/"}], "expected one of get, post"),
        ([{"get": "image"}], "step 1 has path 'image': expected a path that starts with /"),
        ([{"get": "/a b"}], "step 1 has path '/a b'"),
        (
            [{"get": "/", "show": "x"}],
            "step 1 has 'show': besides its method, a step can",
        ),
        ([{"get": "/", "status": 99}], "step 1 has status 99: expected a status from 200"),
        ([{"get": "/", "status": "200"}], "step 1 has status '200'"),
        ([{"get": "/", "shows": ""}], "step 1 has shows '': expected a string"),
        ([{"get": "/", "form": {"a": "b"}}], "no form, file or json in a get"),
        (
            [{"post": "/", "form": {"a": 1}}, {"get": "/"}],
            "step 1 has form 1: expected field",
        ),
        ([{"post": "/", "file": {"a": "b"}}, {"get": "/"}], "step 1 has file 'b': expected one"),
        ([{"post": "/", "json": {}, "form": {"a": "b"}}, {"get": "/"}], "either json, or form"),
        ([{"get": "/", "takes": {"a": "b"}}], "step 1 has takes 'b': expected names"),
        ([{"get": "/", "takes": {"a": "("}}], "step 1 has takes '(': expected names"),
        ([{"get": "/"}, {"post": "/"}], "expected a get as its last step"),
        ([{"get": "/{order}"}], "not {order}"),
        ([{"get": "/{o}", "takes": {"o": "(.)"}}], "not {o}"),
        ([{"get": "/", "takes": {"a": "(a{99999999999999})"}}], "expected names"),
        ([{"get": "/", "takes": {"a": "(" * 2000}}], "(((': expected names"),
        ([{"post": "/", "json": {1}}, {"get": "/"}], "step 1 has json {1}: expected strings"),
        ([{"get": "/", "status": 10**5000}], "more than 1000 digits"),
    ],
)
def test_invalid_journey_is_refused_with_the_reason(steps: Any, message: str) -> None:
    with pytest.raises(RefusedError) as refused:
        build_settings(defaults(journey=steps))
    assert message in str(refused.value) and str(refused.value).startswith("journey")


def test_default_journey_proves_sessions_and_needs_no_secrets() -> None:
    journey = build_settings(defaults()).journey
    assert proves_sessions(journey) and journey_secrets(journey) == {}
    assert not proves_sessions(build_settings(defaults(journey=[{"get": "/"}])).journey)


def test_missing_secrets_are_reported_by_name(monkeypatch: pytest.MonkeyPatch) -> None:
    form = {"a": "{env:SMOKE_USER} {env:SMOKE_PASSWORD}", "b": "{env:SMOKE_USER} { {} {unique}"}
    journey = build_settings(defaults(journey=[{"post": "/", "form": form}, {"get": "/"}])).journey
    assert variables(journey) == ["SMOKE_USER", "SMOKE_PASSWORD"]
    monkeypatch.setenv("SMOKE_USER", "smoke")
    monkeypatch.delenv("SMOKE_PASSWORD", raising=False)
    with pytest.raises(RefusedError, match="journey needs SMOKE_PASSWORD in the environment"):
        journey_secrets(journey)
    monkeypatch.setenv("SMOKE_PASSWORD", "5e55ion")
    assert journey_secrets(journey) == {"SMOKE_USER": "smoke", "SMOKE_PASSWORD": "5e55ion"}
