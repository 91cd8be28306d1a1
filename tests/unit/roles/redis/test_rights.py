"""The rights of the app's Redis user; test_rights_in_redis.py uses a real Redis."""

from roles.redis.files import redis_rights
from tests.unit.doubles.redis_group import redis_group


def rights(**data: object) -> list[str]:
    return redis_rights(redis_group(**data).settings).split()


def with_mark(mark: str, granted: list[str]) -> list[str]:
    return [right.removeprefix(mark) for right in granted if right.startswith(mark)]


def test_app_may_use_only_keys_of_its_namespace() -> None:
    granted = rights(session_namespace="shop:web")
    assert granted[0] == "resetkeys" and with_mark("~", granted) == ["shop:web:*"]


def test_app_gets_events_of_its_new_sessions_and_of_removed_keys() -> None:
    granted = rights(session_namespace="shop")
    assert with_mark("&", granted) == [
        "shop:event:0:created:*",
        "__keyevent@0__:del",
        "__keyevent@0__:expired",
    ]
    assert granted.index("resetchannels") < granted.index("&__keyevent@0__:del")


def test_app_without_other_keys_may_not_list_keys_or_run_scripts() -> None:
    assert not set(rights()) & {"+keys", "+scan", "+eval", "+evalsha"}


def test_caches_and_locks_get_their_keys_channels_and_commands() -> None:
    granted = rights(session_namespace="shop", redis_key_prefixes=["products::", "locks:", "once"])
    assert with_mark("~", granted) == ["shop:*", "products::*", "locks:*", "once*"]
    # RedisLockRegistry("locks") stores locks:KEY, and subscribes to released locks by this pattern.
    assert "&locks-channel:*" in granted and "&once-channel:*" in granted
    assert {"+keys", "+scan", "+eval", "+evalsha"} < set(granted)
    assert "-@dangerous" not in granted[granted.index("+keys") :]
    assert granted.index("-@scripting") < granted.index("+eval")


def test_exceptions_follow_the_commands_that_are_denied() -> None:
    commands = [right for right in rights() if right[0] in "+-" or right == "nocommands"]
    assert commands[0] == "nocommands" and {"-scan", "-@scripting"} < set(commands)
    assert commands[-1] == "+info"


def test_only_app_that_configures_redis_may_read_its_settings() -> None:
    # The settings include the password with which several Redis hosts log in to each other.
    settings = redis_group().settings
    assert "+config|get" not in redis_rights(settings)
    assert "+config|get" in redis_rights(settings, sets_up=True)
