"""Test visitors' sessions are neither counted nor left behind; the scripts use a real Redis."""

import subprocess

import pytest

from roles.engine.scripts import script_part, script_text
from roles.redis.memory import stored_sessions
from session_cluster.commands.check.redis import local_redis
from session_cluster.rollout.out_of_redis import list_sessions
from session_cluster.shared.cluster.facts import parse_facts
from session_cluster.shared.visits.in_redis import forget
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.held_lock import hold_lock

SESSIONS = "spring:session:sessions:"


@pytest.fixture
def redis(tmp_path):
    with local_redis(cluster().settings, tmp_path) as running:
        yield running


@pytest.fixture
def files(redis, tmp_path):
    contents = {
        "redis_password_file": redis.password,
        "redis_admin_password_file": redis.admin_password,
        "redis_settings": f"port {redis.port}",
        "redis_users": "",
    }
    for name, content in contents.items():
        (tmp_path / name).write_text(f"{content}\n")
    return {name: str(tmp_path / name) for name in (*contents, "redis_tls")}


def redis_facts(hosts, run, files):
    """Run the part of the facts that counts, with the variables that the run sends."""
    member = run.cluster.redis[0]
    run.refresh(member)
    parts = [script_part(f"redis/scripts/parts/{name}.sh") for name in ("redis_cli", "facts")]
    command = ["sh", "-c", "\n".join([*parts, "print_sessions"])]
    output = subprocess.check_output(command, env=hosts.given["facts"] | files, text=True)
    return parse_facts(output.splitlines())


def count(hosts, run, files):
    return redis_facts(hosts, run, files).sessions_in_redis


def test_size_of_the_sessions_leaves_out_other_keys(hosts, redis, files):
    store = "redis.call('HSET', KEYS[1], 'a', ('x'):rep(1e6)); redis.call('EXPIRE', KEYS[1], 60)"
    for key in (f"{SESSIONS}1", f"{SESSIONS}2", "cache::1"):
        redis.ask("eval", store, "1", key)
    redis.ask("config", "set", "maxmemory", "6mb")
    facts = redis_facts(hosts, hosts.run(), files)
    assert stored_sessions(facts) == (2, pytest.approx(2e6, rel=0.1))
    assert (facts.redis_limit_bytes, facts.redis_expiring_keys) == (6 << 20, 3)


@pytest.mark.parametrize("visitors", [0, 3])
def test_count_leaves_out_the_sessions_of_the_runs_test_visitors(hosts, redis, files, visitors):
    for session in ("test", *range(visitors)):
        redis.ask("hset", f"{SESSIONS}{session}", "maxInactiveInterval", "1800")
    run = hosts.run()
    assert count(hosts, run, files) == visitors + 1
    run.test_sessions.update([f"{SESSIONS}test", f"{SESSIONS}missing"])
    assert count(hosts, run, files) == visitors


@pytest.mark.parametrize(("zero", "other"), [("0", "1800"), (r"xp\0\0\0\0", r"xp\0\0\7\0")])
def test_count_leaves_out_indexed_sessions_after_a_logout(hosts, redis, files, zero, other):
    for session, timeout in {"ended": zero, "live": other}.items():
        store = f"redis.call('HSET', KEYS[1], 'maxInactiveInterval', '{timeout}')"
        redis.ask("eval", store, "1", SESSIONS + session)
    assert count(hosts, hosts.run(), files) == 1


@pytest.mark.parametrize("script", ["redis_forget_here", "redis_forget_external"])
def test_session_of_a_draining_slot_is_deleted_where_that_slot_keeps_it(
    hosts, redis, files, tmp_path, script
):
    run = hosts.run(session_profile="sticky", session_namespace="other")
    address = run.cluster.redis[0].address if script.endswith("here") else "127.0.0.1"
    store = f"blue_session_store spring:session plain {address}:{redis.port}"
    hosts.all_facts["app2"] = ["blue_state draining", "blue_profile clustered", store]
    hosts.all_facts["redis1"] = [f"redis_listens {redis.port}"]
    (tmp_path / "blue.env").write_text(
        f'SPRING_DATA_REDIS_USERNAME="{run.settings.app_name}"\n'
        f'SPRING_DATA_REDIS_PASSWORD="{redis.password}"\n'
    )
    redis.ask("mset", f"{SESSIONS}test", "", f"{SESSIONS}real", "")
    for member in run.members:
        run.facts(member)
    forget(run, ["other:sessions:test"])
    text = script_text(script, hosts.given[script] | files | hold_lock(tmp_path / "state"))
    text = text.replace(f"{run.paths.configuration}/blue", f"{tmp_path}/blue")
    subprocess.run(["sh"], input=text, text=True, check=True)
    assert redis.ask("keys", "*") == f"{SESSIONS}real"


@pytest.mark.parametrize("may_scan", [True, False])
def test_external_redis_lists_its_sessions_or_the_listing_fails(hosts, redis, tmp_path, may_scan):
    run = hosts.run(session_profile="sticky")
    store = f"blue_session_store spring:session plain 127.0.0.1:{redis.port}"
    hosts.all_facts["app2"] = ["blue_state draining", "blue_profile clustered", store]
    redis.ask("acl", "setuser", "lister", "on", ">secret", "~*", "+ping", *["+scan"] * may_scan)
    (tmp_path / "blue.env").write_text(
        'SPRING_DATA_REDIS_USERNAME="lister"\nSPRING_DATA_REDIS_PASSWORD="secret"\n'
    )
    redis.ask("mset", f"{SESSIONS}real", "", f"{SESSIONS}expires:real", "", "cache:1", "")
    list_sessions(run)
    text = script_text("redis_list_external", hosts.given["redis_list_external"])
    text = text.replace(f"{run.paths.configuration}/blue", f"{tmp_path}/blue")
    output = subprocess.run(["sh"], input=text, text=True, capture_output=True, check=False).stdout
    hosts.answers["redis_list_external"] = output.splitlines()
    listed = list_sessions(run)
    assert (listed.ids, bool(listed.failure)) == (({"real"}, False) if may_scan else (set(), True))


def test_sticky_site_is_not_contacted(hosts):
    run = hosts.run(session_profile="sticky")
    assert not run.decision.profile.in_redis
    hosts.given.clear()
    forget(run, [f"{SESSIONS}test"])
    assert not hosts.given
