"""A Redis in use that the kit has not set up is taken over only if the operator allows it."""

from typing import Any

import pytest

from roles.agent.redis.facts import FoundRedis
from roles.engine.member import Member
from roles.redis.paths import RedisPaths
from tests.unit.doubles.redis_group import APP1, REDIS1, redis_error, redis_facts, redis_group

IN_USE = FoundRedis("runs", 12, ("10.0.0.5", "127.0.0.1"))
CLOSED, STOPPED = FoundRedis("closed", 0, ()), FoundRedis("stopped", 0, ())


def reason(found: FoundRedis | None, host: Member = REDIS1, **settings: Any) -> str | None:
    return redis_error(redis_group(**settings), host, redis_facts(found_redis=found))


def test_redis_in_use_is_refused_unless_adopted() -> None:
    assert reason(IN_USE) == (
        "it has a Redis that the kit has not set up, with 12 keys and clients from 10.0.0.5, "
        "127.0.0.1. If this app already uses that Redis, keep its sessions: leave the group redis "
        "empty, and set redis_address to use it. Otherwise use another Redis host, or deploy with "
        "--data session_profile=sticky. Only if no running app needs it, set adopt_redis=true: it "
        "gets the kit's settings, and locks out all clients without the password in "
        f"{RedisPaths.redis_admin_password_file} there."
    )
    assert reason(IN_USE, adopt_redis=True) is None


@pytest.mark.parametrize(
    ("found", "message"),
    [
        (FoundRedis("runs", 0, (), has_traffic=True), "which clients have used. If this"),
        (FoundRedis("runs", 0, (), has_jvm=True), "which a Java app there may need. If this"),
        (FoundRedis("runs", 1, ()), "with 1 key. If this"),
        (FoundRedis("runs", 0, ("10.0.0.5",)), "with 0 keys and clients from 10.0.0.5. If this"),
        (FoundRedis("runs", 0, tuple("abcdefg")), "from a, b, c, d, e and 2 more. If this"),
    ],
)
def test_redis_with_keys_or_clients_is_in_use(found: FoundRedis, message: str) -> None:
    error = reason(found)
    assert error and message in error


@pytest.mark.parametrize("adopts", [False, True])
def test_redis_that_cannot_be_checked_is_refused_even_if_adopted(adopts: bool) -> None:
    closed = reason(CLOSED, adopt_redis=adopts)
    assert closed and "write its password into" in closed and "adopt_redis=true" in closed
    stopped = reason(STOPPED, adopt_redis=adopts)
    assert stopped and "a stopped Redis with data" in stopped


@pytest.mark.parametrize(
    ("found", "host", "settings"),
    [
        (FoundRedis("runs", 0, ()), REDIS1, {}),
        (None, REDIS1, {}),
        (IN_USE, APP1, {}),
        (IN_USE, REDIS1, {"session_profile": "sticky"}),
    ],
)
def test_unused_redis_and_redis_that_is_not_deployed_are_accepted(
    found: FoundRedis | None, host: Member, settings: dict[str, Any]
) -> None:
    assert reason(found, host, **settings) is None


def test_idle_redis_with_its_own_settings_is_refused_unless_adopted() -> None:
    found = redis_facts(found_settings=(RedisPaths.redis_conf,))
    assert f"with its own {RedisPaths.redis_conf}." in redis_error(redis_group(), REDIS1, found)
    assert redis_error(redis_group(adopt_redis=True), REDIS1, found) is None


def test_another_sentinel_is_an_obstacle_only_for_several_hosts() -> None:
    found = redis_facts(found_settings=(RedisPaths.sentinel_conf,))
    assert RedisPaths.sentinel_conf in redis_error(redis_group(3), REDIS1, found)
    assert redis_error(redis_group(), REDIS1, found) is None


def test_redis_that_would_come_back_empty_is_not_adopted() -> None:
    def error(folder: str) -> str | None:
        found = redis_facts(found_redis=IN_USE, found_folder=folder)
        return redis_error(redis_group(adopt_redis=True), REDIS1, found)

    assert "has its data in /srv/redis, and would come back empty" in str(error("/srv/redis"))
    assert error("/var/lib/redis") is None
