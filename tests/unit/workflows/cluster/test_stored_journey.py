"""A host keeps a journey without its secrets, and today's journey supplies them."""

import pytest

from session_cluster.shared.cluster.journey import StartPageStep, read_journey
from session_cluster.shared.cluster.stored_journey import (
    UnusableJourneyError,
    restored,
    stored_text,
)

LAST = {"get": "/cart", "shows": "{unique}"}


def with_secret(secret):
    return [
        {"post": "/login", "login": ["smoke", secret]},
        {"post": "/join", "form": {"user": "smoke", "j_password": secret, "again": secret}},
        {"post": "/api", "json": {"users": [{"name": "smoke", "pin": secret}]}},
        {"post": "/api", "json": {"credentials": {"first": secret}}},
        {"post": "/api", "form": {"password": f"{secret}{{unique}}"}},
        {"get": "/", "headers": {"Authorization": f"Bearer {secret}", "Accept": "text/html"}},
        {"get": "/", "headers": {"X-Skip": secret}},
        {"get": f"/enter?page=2&access_token={secret}&all"},
    ]


@pytest.mark.parametrize(
    ("then", "now"), list(zip(with_secret("0ld-one"), with_secret("n3w-one"), strict=True))
)
def test_secret_is_withheld_and_comes_from_todays_journey(then, now):
    text = stored_text(read_journey([then, LAST]))
    assert "0ld-one" not in text
    assert restored(text, read_journey([now, {"get": "/basket"}])) == read_journey([now, LAST])


def test_journey_without_literal_secrets_needs_nothing_of_todays():
    journey = read_journey([
        {"post": "/login", "login": ["smoke", "{env:PASSWORD}"], "takes": {"token": "t=(.*)"}},
        {"post": "/ä?b=ü", "file": {"image": "{unique}"}, "form": {"author": "me"}, "status": 302},
        {"put": "/a", "json": {"n": [1, None], "keepToken": True}},
        {"get": "/a", "headers": {"Authorization": "Bearer {token}"}, "gives": "{unique}"},
    ])  # fmt: skip
    assert restored(stored_text(journey), read_journey(LAST)) == journey


def test_start_page_stays_one():
    (step,) = restored(
        stored_text([StartPageStep.model_validate({"get": "/a/"})]), read_journey(LAST)
    )
    assert isinstance(step, StartPageStep) and step.path == "/a/"


def logins(path, *passwords):
    return read_journey([*({"post": path, "login": ["u", each]} for each in passwords), LAST])


def test_each_login_gets_its_own_password_and_none_is_guessed():
    text = stored_text(logins("/login", "a", "b"))
    assert restored(text, logins("/login", "c", "d")) == logins("/login", "c", "d")
    assert restored(text, logins("/enter", "{env:P}")) == logins("/login", "{env:P}", "{env:P}")
    for today in (logins("/enter", "c", "d"), read_journey(LAST)):
        with pytest.raises(UnusableJourneyError, match="no unambiguous password for POST /login"):
            restored(text, today)


@pytest.mark.parametrize("text", ["{", "[]", '{"steps": [{"get": 1}], "is_start_page": false}'])
def test_damaged_journey_is_unusable(text):
    with pytest.raises(UnusableJourneyError, match="not a valid journey"):
        restored(text, read_journey(LAST))
