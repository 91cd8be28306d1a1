"""A failure's text loses each spelling of a known secret, and nothing else."""

import json
import shlex
from urllib.parse import quote, quote_plus

import pytest

from roles.agent.slots.environment_file import quoted
from roles.engine.known_secrets import masked_failure, remember, remember_public
from roles.engine.short_messages import shown

SECRET = "Grüezi 'a\" \\ `4711`"


@pytest.mark.parametrize(
    "spell",
    [
        *(str, repr, ascii, json.dumps, shlex.quote, quote, quote_plus, quoted),
        lambda text: repr(f"{text}\n".encode()),
        lambda text: repr(shlex.quote(text).encode()),
        lambda text: repr(RuntimeError(repr(text))),
    ],
)
def test_escaped_secret_is_masked(spell):
    remember([SECRET])
    text = masked_failure(f"before {spell(SECRET)} after")
    assert "ezi" not in text and "4711" not in text
    assert text.startswith("before ") and text.endswith(" after")


def test_each_line_of_a_secret_is_masked():
    remember(["{\n  first-line\n  second-line\n}"])
    assert masked_failure("E  {first-line\nE  second-line}") == "E  {***\nE  ***}"


def test_shortened_secret_is_masked():
    remember([secret := "".join(map(str, range(200)))])
    assert masked_failure(shown(secret)) == "'***…***'"


def test_secret_in_a_hosts_environment_file_is_masked_although_unknown():
    text = 'SPRING_DATA_REDIS_PASSWORD="a\\"b"\nSERVER_PORT="8080"'
    assert masked_failure(text) == 'SPRING_DATA_REDIS_PASSWORD="***"\nSERVER_PORT="8080"'


def test_addresses_and_folders_stay_readable():
    remember(places := ["127.0.0.1", "localhost", "/srv/uploads", "https://shop.example"])
    assert masked_failure(str(places)) == str(places)


def test_weak_secrets_leave_the_advice_readable():
    remember(["production", "password", "1", "true", ""])
    remember_public(["production"])
    advice = "Set sudo_password_from, and run `verify production.py --data a=true` in 1 s."
    assert masked_failure(advice) == advice
    assert masked_failure(repr("a\npassword")) == "'a\\n***'"
