"""Settings that an app can't change if other apps use the same Redis."""

from typing import Any

import pytest

from roles.agent.redis.facts import RedisUser
from roles.engine.member import Member
from roles.redis.paths import RedisPaths
from tests.unit.doubles.redis_group import APP1, REDIS1, redis_error, redis_facts, redis_group

DEFAULT = RedisUser("default", ("",))
SHOP, BLOG = RedisUser("shop", ("shop:", "stock:")), RedisUser("blog", ("blog:",))
SHARED: dict[str, Any] = {
    "redis_listens": 6379,
    "redis_memory_mb": 1200,
    "redis_users": (DEFAULT, SHOP, BLOG),
}


def reason(
    host: Member = REDIS1, found: dict[str, Any] | None = None, **settings: Any
) -> str | None:
    return redis_error(redis_group(**settings), host, redis_facts(**SHARED | (found or {})))


def test_same_settings_as_other_apps_are_accepted() -> None:
    assert reason() is None
    assert reason(redis_key_prefixes=["cache:", "shops:"]) is None


def test_port_of_shared_redis_cannot_change() -> None:
    assert reason(redis_port=6380) == (
        "redis_port is 6380, but its Redis, which also serves shop and blog, listens on 6379: set "
        "redis_port=6379, or give this app its own Redis host."
    )


def test_memory_limit_of_shared_redis_changes_only_in_its_file() -> None:
    assert reason(redis_memory_percent=50) == (
        "redis_memory_percent is 50, which is 1000 MB there, but its Redis, which also serves shop "
        "and blog, has 1200 MB: set the same percentage for every app on it. To change it "
        f"for all, write `maxmemory 1000mb` into {RedisPaths.redis_settings} there first."
    )
    assert reason(found={"redis_memory_mb": 1000}, redis_memory_percent=50) is None
    # A few megabytes less, as with another kernel, are no change.
    assert reason(found={"memory_mb": 1998}) is None


def test_shared_redis_stays_one_of_several() -> None:
    assert reason(found={"sentinel_primary": "192.0.2.22"}) == (
        "its Redis also serves shop and blog and replicates with other hosts, but this inventory "
        "lists only one Redis host: list all of those hosts in the group redis, or retire them for "
        "the other apps first."
    )
    found = redis_facts(**SHARED | {"sentinel_primary": "192.0.2.22"})
    assert redis_error(redis_group(3), REDIS1, found) is None


@pytest.mark.parametrize(
    ("settings", "problem", "owner"),
    [
        ({"session_namespace": "shop"}, "session_namespace is 'shop'", "shop"),
        ({"session_namespace": "shop:eu"}, "session_namespace is 'shop:eu'", "shop"),
        ({"redis_key_prefixes": ["c:", "stock:"]}, "redis_key_prefixes has 'stock:'", "shop"),
        ({"redis_key_prefixes": ["b"]}, "redis_key_prefixes has 'b'", "blog"),
    ],
)
def test_keys_of_other_app_are_refused(settings: dict[str, Any], problem: str, owner: str) -> None:
    error = reason(**settings)
    assert error and error.startswith(f"{problem}, but {owner}, which also uses its Redis, has")


@pytest.mark.parametrize(
    ("host", "found", "settings"),
    [
        (REDIS1, {"redis_users": (DEFAULT, RedisUser("image-studio", ("x:",)))}, {}),
        (REDIS1, {"redis_users": ()}, {}),
        (REDIS1, {}, {"session_profile": "sticky"}),
        (APP1, {}, {}),
    ],
)
def test_settings_may_change_if_no_other_app_is_affected(
    host: Member, found: dict[str, Any], settings: dict[str, Any]
) -> None:
    changed = {"redis_port": 6380, "redis_memory_percent": 50, "session_namespace": "shop"}
    assert reason(host, found, **changed | settings) is None
