"""Test visitors' sessions are neither counted nor left behind; the agent uses a real Redis."""

import pytest

from roles.agent.redis_steps.forget_sessions import Forgotten
from roles.redis.memory import stored_sessions
from session_cluster.commands.check.redis import local_redis
from session_cluster.rollout.out_of_redis import list_sessions
from session_cluster.shared.visits.in_redis import forget
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.redis_vms import RedisVm
from tests.unit.doubles.replies import read

SESSIONS = "spring:session:sessions:"


@pytest.fixture
def redis(tmp_path):
    with local_redis(cluster(app_name="site").settings, tmp_path) as running:
        yield running


@pytest.fixture
def vm(redis, tmp_path):
    return RedisVm(tmp_path / "host").adopt(redis)


def count(hosts, run, vm):
    """Count with the variables that the run sends."""
    run.refresh(run.cluster.redis[0])
    return vm.facts(hosts.given["facts"]["test_session_ids"]).sessions_in_redis


def with_login_file(variables, file, user, password):
    file.write_text(
        f'SPRING_DATA_REDIS_USERNAME="{user}"\nSPRING_DATA_REDIS_PASSWORD="{password}"\n'
    )
    assert variables["login_file"] in ("", f"{cluster().settings.paths.configuration}/blue.env")
    return {**variables, "login_file": str(file)}


def test_size_of_the_sessions_leaves_out_other_keys(hosts, redis, vm):
    store = "redis.call('HSET', KEYS[1], 'a', ('x'):rep(1e6)); redis.call('EXPIRE', KEYS[1], 60)"
    for key in (f"{SESSIONS}1", f"{SESSIONS}2", "cache::1"):
        redis.ask("eval", store, "1", key)
    redis.ask("config", "set", "maxmemory", "6mb")
    facts = vm.facts()
    assert stored_sessions(facts) == (2, pytest.approx(2e6, rel=0.1))
    assert (facts.redis_limit_bytes, facts.redis_expiring_keys) == (6 << 20, 3)


@pytest.mark.parametrize("visitors", [0, 3])
def test_count_leaves_out_the_sessions_of_the_runs_test_visitors(hosts, redis, vm, visitors):
    for session in ("test", *range(visitors)):
        redis.ask("hset", f"{SESSIONS}{session}", "maxInactiveInterval", "1800")
    run = hosts.run()
    assert count(hosts, run, vm) == visitors + 1
    run.test_sessions.update([f"{SESSIONS}test", f"{SESSIONS}missing"])
    assert count(hosts, run, vm) == visitors


@pytest.mark.parametrize(("zero", "other"), [("0", "1800"), (r"xp\0\0\0\0", r"xp\0\0\7\0")])
def test_count_leaves_out_indexed_sessions_after_a_logout(hosts, redis, vm, zero, other):
    for session, timeout in {"ended": zero, "live": other}.items():
        store = f"redis.call('HSET', KEYS[1], 'maxInactiveInterval', '{timeout}')"
        redis.ask("eval", store, "1", SESSIONS + session)
    assert count(hosts, hosts.run(), vm) == 1


@pytest.mark.parametrize("is_own", [True, False])
def test_session_of_a_draining_slot_is_deleted_where_that_slot_keeps_it(
    hosts, redis, vm, tmp_path, is_own
):
    run = hosts.run(session_profile="sticky", session_namespace="other")
    address = run.cluster.redis[0].address if is_own else "127.0.0.1"
    store = f"blue_session_store spring:session plain {address}:{redis.port}"
    hosts.all_facts["app2"] = ["blue_state draining", "blue_profile clustered", store]
    hosts.all_facts["redis1"] = [f"redis_listens {redis.port}"]
    redis.ask("mset", f"{SESSIONS}test", "", f"{SESSIONS}real", "")
    for member in run.members:
        run.facts(member)
    forget(run, ["other:sessions:test"])
    given = hosts.given["forget_sessions"]
    assert (given["address"] == "") == is_own
    vm.run(
        hosts.scripts["forget_sessions"],
        with_login_file(given, tmp_path / "env", "site", redis.password),
    )
    assert redis.ask("keys", "*") == f"{SESSIONS}real"


@pytest.mark.parametrize("may_scan", [True, False])
def test_external_redis_lists_its_sessions_or_the_listing_fails(
    hosts, redis, vm, tmp_path, may_scan
):
    run = hosts.run(session_profile="sticky")
    store = f"blue_session_store spring:session plain 127.0.0.1:{redis.port}"
    hosts.all_facts["app2"] = ["blue_state draining", "blue_profile clustered", store]
    redis.ask("acl", "setuser", "lister", "on", ">secret", "~*", "+ping", *["+scan"] * may_scan)
    redis.ask("mset", f"{SESSIONS}real", "", f"{SESSIONS}expires:real", "", "cache:1", "")
    list_sessions(run)
    given = with_login_file(hosts.given["list_sessions"], tmp_path / "env", "lister", "secret")
    hosts.answers["list_sessions"] = vm.run(hosts.scripts["list_sessions"], given).lines
    listed = list_sessions(run)
    assert (listed.ids, bool(listed.failure)) == (({"real"}, False) if may_scan else (set(), True))


def test_indexed_session_stays_until_app_can_update_its_index(hosts, redis, vm):
    plain, indexed, gone = (f"{SESSIONS}{number}" for number in range(3))
    redis.ask("mset", plain, "", indexed, "", f"{SESSIONS}expires:1", "")
    forget(hosts.run(), [plain, indexed, gone])
    result = vm.run(
        hosts.scripts["forget_sessions"],
        {**hosts.given["forget_sessions"], "address": "", "port": "0"},
    )
    assert read(Forgotten, result.lines).keys == (plain, indexed)
    assert redis.ask("keys", "*") == indexed and int(redis.ask("ttl", indexed)) > 0


def test_sticky_site_is_not_contacted(hosts):
    run = hosts.run(session_profile="sticky")
    assert not run.decision.profile.in_redis
    hosts.given.clear()
    forget(run, [f"{SESSIONS}test"])
    assert not hosts.given
