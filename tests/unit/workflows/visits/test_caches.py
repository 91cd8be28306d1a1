"""Emptying the caches in a real Redis, with the app's rights, deletes nothing else."""

from contextlib import ExitStack

import pytest

from roles.agent.redis.targets import RedisTarget
from roles.redis.own_data import OwnData
from session_cluster.commands.check.redis import local_redis
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits import in_redis
from session_cluster.shared.visits.in_redis import clear_caches
from tests.unit.doubles.rehearsing_site import RehearsingSite

PREFIXES = ["blocks::", "cache:", "cache:locks:", "locks:", "codes:"]
DECLARED = OwnData(frozenset(["blocks::", "cache:", "theirs::"]))
KEPT = {"cache:locks:a", "locks:a", "codes::a", "theirs::a", "spring:session:sessions:expires:a"}


@pytest.fixture
def site(hosts, tmp_path, monkeypatch):
    monkeypatch.setattr(Run, "_own_data", lambda run: DECLARED)
    run = hosts.run(redis_key_prefixes=PREFIXES)
    with local_redis(run.settings, tmp_path) as redis, ExitStack() as stack:
        target = RedisTarget(
            "127.0.0.1", redis.port, user=run.settings.app_name, password=redis.password
        )
        monkeypatch.setattr(in_redis, "_as_app", lambda run: (run.cluster.redis[0], target))
        yield RehearsingSite(hosts, redis, tmp_path, monkeypatch, stack)


def test_only_cache_entries_are_deleted(site):
    run = site.hosts.run(redis_key_prefixes=PREFIXES)
    fill = r"for n = 1, 5000 do redis.call('MSET', 'blocks::\0 \n' .. n, 1, 'cache:' .. n, 1) end"
    site.redis.ask("eval", fill, "0")
    site.redis.ask("mset", *(word for key in KEPT for word in (key, "1")))
    site.redis.ask("rpush", "cache:queue", "1")
    (line,) = clear_caches(run)
    assert line.startswith("Emptied the caches in Redis (blocks::, cache:)")
    assert set(site.redis.ask("keys", "*").split()) == {*KEPT, "cache:queue"}
    assert clear_caches(run) == []


def test_keys_of_another_app_stay_and_the_refusal_is_reported(site):
    site.redis.ask("set", "theirs::a", "1")
    (line,) = clear_caches(site.hosts.run(redis_key_prefixes=["theirs::"]))
    assert line.startswith("Could not empty") and "Redis answered" in line
    assert site.redis.ask("exists", "theirs::a") == "1"


def test_app_without_caches_costs_nothing(hosts):
    assert clear_caches(hosts.run(redis_key_prefixes=["locks:"])) == []
    assert "clear_caches" not in hosts.given
