"""The health check reports the evictions of a real Redis, until they have stopped."""

from functools import partial

import pytest

from roles.agent.health.of_redis import RedisHealth
from roles.agent.queries import redis_health
from roles.agent.redis.evictions import next_record
from roles.engine.agent import call_of
from roles.redis.files import service_files
from session_cluster.commands.check.redis import local_redis
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.redis_vms import RedisVm
from tests.unit.doubles.replies import read

FILL = "for i = 1, 60 do redis.call('set', 'session' .. i, string.rep('x', 1e5), 'ex', 999) end"


@pytest.fixture
def start_redis(tmp_path):
    return partial(local_redis, cluster(app_name="site").settings, tmp_path)


@pytest.fixture
def check(tmp_path):
    vm = RedisVm(tmp_path / "host")
    asked = redis_health.RedisHealthQuery("spring:session", replicas=0)
    call = call_of(redis_health.main, vm.paths.redis_layout, vm.paths.redis_app, asked)

    def sentences(redis, minute):
        vm.machine.clock.now = lambda: 1_800_000_000 + 60 * minute
        lines = vm.adopt(redis).run(*call).lines
        symptoms = read(RedisHealth, lines).redis_symptoms
        return "".join(each.sentence for each in symptoms if not each.is_down)

    return sentences


def overfill(redis):
    """Return the number of evicted keys. Redis has room again afterwards."""
    redis.ask("config", "set", "maxmemory", "4mb", "maxmemory-policy", "volatile-ttl")
    redis.ask("eval", FILL, "0")
    redis.ask("flushall")
    return int(redis.ask("info", "stats").partition("evicted_keys:")[2].split()[0])


def test_evictions_are_reported_until_five_minutes_after_the_last(start_redis, check):
    with start_redis() as redis:
        count = overfill(redis)
        assert f"evicted {count} sessions" in check(redis, 0)
        count = overfill(redis)
        assert f"evicted {count} sessions" in check(redis, 3)
        assert "limit of 4 MB: raise redis_memory_percent" in check(redis, 7)
        assert not check(redis, 8)
        more = overfill(redis) - count
        assert f"{more} sessions or other expiring keys within the last 61 min" in check(redis, 68)


def test_sessions_that_the_kit_evicts_are_reported_too(start_redis, check):
    paths = cluster().settings.paths
    with start_redis() as redis:
        redis.ask("eval", FILL.replace("'session'", "'s:sessions:'"), "0")
        redis.ask("config", "set", "maxmemory", "4mb", "maxmemory-policy", "noeviction")
        redis.ask("eval", service_files(paths)[paths.redis_room_command], "0", "@s:", "!")
        left = len(redis.ask("keys", "s:*").split())
        assert 0 < left < 60 and f"evicted {60 - left} sessions" in check(redis, 0)


def test_higher_limit_ends_the_report_also_of_evictions_since_the_last_check(start_redis, check):
    with start_redis() as redis:
        assert overfill(redis) and check(redis, 0) and overfill(redis)
        redis.ask("config", "set", "maxmemory", "8gb")
        assert not check(redis, 1)


def test_restart_hides_no_evictions(start_redis, check):
    for minute in (0, 10):
        with start_redis() as redis:
            count = overfill(redis)
            assert f"evicted {count} sessions" in check(redis, minute)


@pytest.mark.parametrize(
    ("uptime", "used", "recent"), [(900_000, 50, 0), (900_000, 95, 7), (900, 50, 7)]
)
def test_first_check_ignores_evictions_that_may_be_long_past(uptime, used, recent):
    info = {"run_id": "a", "maxmemory": 100, "used_memory": used, "uptime_in_seconds": uptime}
    assert next_record(None, info, 7, now=10**9).recent == recent
