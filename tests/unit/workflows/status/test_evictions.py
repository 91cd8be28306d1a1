"""The health check reports the evictions of a real Redis, until they have stopped."""

import subprocess
from functools import partial

import pytest

from roles.agent.health.symptoms import Symptom
from roles.engine.facts import lines_after
from roles.engine.scripts import script_file
from roles.redis.files import eviction_files
from roles.redis.paths import RedisPaths
from session_cluster.commands.check.redis import local_redis
from tests.unit.doubles.examples import cluster

PARTS = script_file("redis.sh").parent / "parts"
FILL = "for i = 1, 60 do redis.call('set', 'session' .. i, string.rep('x', 1e5), 'ex', 999) end"


@pytest.fixture
def start_redis(tmp_path):
    return partial(local_redis, cluster().settings, tmp_path)


@pytest.fixture
def check(tmp_path):
    def sentences(redis, minute, edit=""):
        """`edit` is a sed command for Redis's answer."""
        script = f"""
        . "{PARTS}/health.sh"
        date() {{ echo {1_800_000_000 + 60 * minute}; }}
        query_redis_with_password() {{
            REDISCLI_AUTH={redis.admin_password} redis-cli -p {redis.port} | sed '{edit}'
        }}
        redis_evictions_file={tmp_path}/evictions
        redis_evictions_key={RedisPaths.redis_evictions_key}
        print_evictions
        """
        lines = subprocess.check_output(["sh"], input=script, text=True).splitlines()
        symptoms = list(map(Symptom.parse, lines_after("symptom ", lines)))
        assert not any(each.is_down for each in symptoms)
        return "".join(each.sentence for each in symptoms)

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
        redis.ask("eval", eviction_files(paths)[paths.redis_room_command], "0", "@s:", "!")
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


def test_first_check_ignores_evictions_that_may_be_long_past(start_redis, check):
    with start_redis() as redis:
        assert overfill(redis) and not check(redis, 0, "s/^uptime_in_seconds:/&900000/")
        assert overfill(redis) and check(redis, 1)
