"""What a run can say about a real Redis that evicts keys, is emptied, restarts or stops."""

import pytest

from roles.agent.queries.observe_redis import RedisReading
from roles.agent.redis.evictions import total_evictions
from roles.agent.slots.session_store import SessionStore
from roles.engine.steps import run as engine_run
from session_cluster.commands.check.redis import local_redis
from session_cluster.shared.run import redis_history
from session_cluster.shared.run.redis_history import (
    EMPTIED,
    EVICTED,
    RESTARTED,
    STARTED_EMPTY,
    ObservedRedis,
)
from tests.unit.doubles.redis_vms import RedisVm

STORE = SessionStore("spring:session", ("192.0.2.21:6379",))


class Site:
    def __init__(self, hosts, folder, patch):
        self.run, self.vm = hosts.run(), RedisVm(folder / "host")
        self.history = self.run.redis_history
        patch.setattr(engine_run, "run_script", self.run_script)

    def run_script(self, host, script, variables, timeout):
        return self.vm.adopt(self.redis).run(script, variables)

    def doubts(self):
        self.history.read_after_restart()
        return list(self.history.observed[0].doubts(is_in_use=True))


@pytest.fixture
def site(hosts, tmp_path, monkeypatch):
    site = Site(hosts, tmp_path, monkeypatch)
    with local_redis(site.run.settings, tmp_path) as site.redis:
        site.redis.ask("FLUSHALL")
        site.history.follow(STORE, site.run.cluster.app[0], "blue")
        site.history.read_new()
        yield site


def test_healthy_redis_raises_no_doubt_and_keeps_no_marker(site):
    site.history.expect_restart()
    assert site.redis.ask("KEYS", "session-cluster:*").strip()
    assert site.doubts() == [] and not site.redis.ask("KEYS", "session-cluster:*").strip()


def test_eviction_is_noticed(site):
    site.redis.ask("SET", "session", "1", "EX", "60")
    site.redis.ask("CONFIG", "SET", "maxmemory-policy", "volatile-ttl", "maxmemory", "1")
    assert site.doubts() == [EVICTED]


def test_flush_is_noticed(site):
    site.redis.ask("FLUSHDB")
    assert site.doubts() == [EMPTIED]


def test_stopped_redis_is_noticed(site):
    site.redis.ask("SHUTDOWN", "NOSAVE")
    assert site.doubts() == ["Redis does not answer"]


def test_redis_without_info_answers_but_proves_nothing(site):
    site.redis.ask("ACL", "SETUSER", "default", "-info")
    assert redis_history.NO_STATISTICS in site.doubts() and not site.history.observed[0].outage


@pytest.mark.parametrize(
    ("is_planned", "keeps_data", "doubts"),
    [(True, True, []), (True, False, [STARTED_EMPTY]), (False, True, [RESTARTED])],
)
def test_only_a_planned_restart_that_keeps_the_data_raises_no_doubt(
    site, tmp_path, is_planned, keeps_data, doubts
):
    if is_planned:
        site.history.expect_restart()
    keys = site.redis.ask("KEYS", "*").split()
    (tmp_path / "next").mkdir()
    with local_redis(site.run.settings, tmp_path / "next") as site.redis:
        for key in keys if keeps_data else ():
            site.redis.ask("SET", key, "1")
        assert site.doubts() == doubts


@pytest.mark.parametrize(("flushes", "accidents"), [(0, []), (1, [EMPTIED])])
def test_announced_empty_start_excuses_no_flush(flushes, accidents):
    redis = ObservedRedis(STORE, ["redis1"], is_restart_planned=True, expected={STARTED_EMPTY})
    restarted = RedisReading(ping="PONG", role="master", run_id="2", evictions=0)
    redis.note(restarted._replace(run_id="1", has_marker=True))
    redis.note(restarted)
    redis.note(restarted._replace(flushes=flushes))
    assert STARTED_EMPTY in redis.losses and redis.accidents == accidents


@pytest.mark.parametrize("hosts_of_kit", [["redis1", "redis2"], []], ids=["own", "external"])
def test_evictions_from_before_a_failover_are_not_the_runs(hosts_of_kit):
    primary = RedisReading(ping="PONG", role="master", run_id="1", evictions=0)
    promoted = primary._replace(run_id="2", evictions=5)
    replicas = [promoted._replace(role="slave", link_is_up=True)] if hosts_of_kit else []
    redis = ObservedRedis(STORE, hosts_of_kit)
    redis.note(primary, *replicas)
    redis.note(promoted)
    assert redis.losses == [RESTARTED]
    redis.note(promoted._replace(evictions=6))
    assert redis.losses == [RESTARTED, EVICTED]
    assert (EVICTED in redis.accidents) == bool(hosts_of_kit)


@pytest.mark.parametrize(("counted", "total"), [("1:4", 6), ("0:9", 2), (None, 2)])
def test_sessions_that_the_kit_has_evicted_count_for_their_process(counted, total):
    assert total_evictions({"run_id": "1", "evicted_keys": "2"}, counted) == total
