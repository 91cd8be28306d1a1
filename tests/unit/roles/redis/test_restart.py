"""The announcement of a restart of Redis: its reasons, duration and effects."""

import pytest
from pyinfra.api.state import StateStage
from pyinfra.context import ctx_host

from roles.agent.queries.check_redis import RedisCheck
from roles.engine.installed_files import checksum
from roles.engine.scripts import ScriptResult
from roles.redis.desired import desired_redis
from roles.redis.files import service_files
from roles.redis.restart import (
    DATA_LOCATION_DIRECTIVES,
    KEYS_A_SECOND,
    MEGABYTE,
    MEGABYTES_A_SECOND,
    START_SECONDS,
    RedisRestart,
    restart_sentence,
    rolling_restart_message,
)
from roles.redis.steps import announced_restart, configure
from tests.unit.doubles.recorded_scripts import record_scripts
from tests.unit.doubles.redis_group import REDIS1, redis_facts, redis_group, redis_run
from tests.unit.doubles.replies import printed

PORT = "port from 6379 to 6390"
ANNOUNCEMENT = f"Redis on redis1 restarts ({PORT}): requests that need a session fail until"


@pytest.mark.parametrize(
    ("keys", "size", "end"),
    [
        (7, 90 * MEGABYTE, "it has loaded its 7 keys (90 MB), which takes up to 2 s"),
        (1, 1, "it has loaded its 1 key (1 MB), which takes up to 2 s"),
        (0, 0, "it responds again"),
        (None, None, "it has loaded its keys"),
        (7, None, "it has loaded its 7 keys"),
    ],
)
def test_restart_is_announced_with_reasons_and_duration(
    keys: int | None, size: int | None, end: str
) -> None:
    reasons = ("logfile from a to b", "supervised from auto to systemd")
    assert restart_sentence("redis1", RedisRestart(reasons, keys, size)) == (
        "Redis on redis1 restarts (logfile from a to b, supervised from auto to systemd): "
        f"requests that need a session fail until {end}."
    )


def test_announcement_covers_several_hosts_that_restart_one_by_one() -> None:
    restart = RedisRestart((PORT,), 7, 1)
    assert rolling_restart_message({"redis1": restart, "redis2": restart}) == (
        f"Redis on redis1, redis2 restarts ({PORT}), one host after the other. Before the primary "
        "restarts, a replica takes over, and writes wait for a second."
    )


def test_duration_depends_on_number_and_size_of_keys() -> None:
    many = RedisRestart((PORT,), 10 * KEYS_A_SECOND, 0)
    large = RedisRestart((PORT,), 0, 10 * MEGABYTES_A_SECOND * MEGABYTE)
    assert many.seconds == large.seconds == START_SECONDS + 10


def test_announced_outage_lasts_until_all_servers_know_new_port() -> None:
    sentence = restart_sentence("redis1", RedisRestart((PORT,), 7, 1))
    assert sentence == f"{ANNOUNCEMENT} every app server is updated."


@pytest.mark.parametrize("directive", sorted(DATA_LOCATION_DIRECTIVES))
def test_redis_loads_no_keys_from_another_location(directive: str) -> None:
    restart = RedisRestart((f"{directive} from /a to /b",), 7, 9)
    assert restart.starts_empty
    assert restart_sentence("redis1", restart).endswith("fail until it responds again.")


def test_announcement_and_preparation_share_one_check(monkeypatch: pytest.MonkeyPatch) -> None:
    results = {"check_redis": ScriptResult(True, printed(RedisCheck(False, "", (PORT,), 7)))}
    calls = record_scripts(monkeypatch, results)
    service = checksum(*service_files(redis_group().settings.paths).values())
    redis = redis_run(redis_group(), redis_facts(redis_service=service))
    assert announced_restart(redis) and len(calls) == 1
    with ctx_host.use(redis.run.host(REDIS1)):
        assert list(configure._inner(redis, REDIS1, position=0)) and len(calls) == 1
        # Before the actual change, it checks again.
        redis.run.inventory.state.current_stage = StateStage.Execute
        results["check_redis"] = ScriptResult(True, printed(RedisCheck(True)))
        assert not list(configure._inner(redis, REDIS1, position=0))
    assert len(calls) == 2


@pytest.mark.parametrize(("percent", "limit_mb"), [(60, 1200), (59, 1178)])
def test_memory_limit_of_redis_stays_after_kernel_change(percent: int, limit_mb: int) -> None:
    found = redis_facts("memory_mb 1998", "redis_memory_mb 1200")
    redis = redis_run(redis_group(redis_memory_percent=percent), found)
    assert f"\nmaxmemory {limit_mb}mb\n" in desired_redis(redis, REDIS1).configuration
