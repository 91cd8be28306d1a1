"""The validation of Redis's settings: key prefixes, an external login and the certificate."""

from typing import Any

import pytest

from roles.engine.errors import RefusedError
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.cluster.validation import build_settings
from tests.unit.doubles.examples import defaults

ACCEPTED = 'prefixes such as ["cache:", "locks:"] of letters, digits and : . _ - /'
REDIS = {"redis_address": "redis.example.org"}


def settings(**changes: Any) -> Settings:
    return build_settings(defaults(**changes))


@pytest.mark.parametrize("prefix", ["spring:session:", "spring:", "spring:session:sessions:"])
def test_prefix_that_overlaps_with_sessions_is_refused(prefix: str) -> None:
    with pytest.raises(RefusedError) as refused:
        settings(redis_key_prefixes=["cache:", prefix])
    assert str(refused.value).startswith(
        f"redis_key_prefixes has {prefix!r}, and session keys start with 'spring:session:'"
    )


@pytest.mark.parametrize("prefix", ["", "*", "a b:", "~a", "a\n", 7])
def test_invalid_prefix_is_refused(prefix: object) -> None:
    with pytest.raises(RefusedError) as refused:
        settings(redis_key_prefixes=["cache:", prefix])
    assert str(refused.value) == f"redis_key_prefixes is {prefix!r}: expected {ACCEPTED}."


@pytest.mark.parametrize("prefix", ["products::", "a", "Lock-1_b/c.d:"])
def test_valid_prefix_is_accepted(prefix: str) -> None:
    assert settings(redis_key_prefixes=[prefix]).redis_key_prefixes == [prefix]


@pytest.mark.parametrize(
    ("key", "value"),
    [("redis_user", "shop"), ("redis_password_from", "SECRET")],
)
def test_login_of_external_redis_needs_redis_address(key: str, value: object) -> None:
    with pytest.raises(RefusedError) as refused:
        settings(**{key: value})
    assert str(refused.value).startswith(f"{key} is {value!r}, but redis_address is empty: ")


def test_redis_user_needs_password() -> None:
    with pytest.raises(
        RefusedError, match="redis_user is 'shop', but redis_password_from is empty"
    ):
        settings(redis_user="shop", **REDIS)
    assert settings(redis_user="shop", redis_password_from="SECRET", **REDIS).redis_user == "shop"


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        ({"redis_tls_key": "a"}, "redis_tls_key is set, but needs redis_tls=true"),
        (
            {"redis_tls": True, "redis_tls_key": "a"},
            "redis_tls_certificate and redis_tls_key are only valid together",
        ),
    ],
)
def test_incomplete_settings_are_refused(changes: dict[str, Any], message: str) -> None:
    with pytest.raises(RefusedError) as refused:
        settings(**changes)
    assert message in str(refused.value)
