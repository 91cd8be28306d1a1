"""Planned and unplanned failovers of three real Redis hosts with Sentinel."""

import signal
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from itertools import count

import pytest

from roles.agent.machine.clock import Clock
from roles.agent.machine.errors import FailedError
from roles.agent.redis.client import RedisError, SilentError, UnreachableError
from roles.agent.redis.failover import admit_apps_unless_isolated, demote, is_isolated
from roles.agent.redis.hand_over import can_promote, hand_over
from roles.agent.redis.host import Peers
from tests.unit.doubles.redis_vms import REDIS, SENTINEL, redis_vms

GROUP = "sessions"


def wait_for(condition):
    assert Clock().wait_for(condition, 40)


def knows_all(vm):
    sentinel = vm.host.sentinel()
    replicas = [each for each in sentinel.members("replicas", GROUP) if can_promote(each, "", True)]
    return len(replicas) == len(sentinel.members("sentinels", GROUP)) == 2


@pytest.fixture
def three(tmp_path):
    with redis_vms(tmp_path, 3) as vms:
        vms.deploy()
        wait_for(lambda: all(map(knows_all, vms.all)))
        yield vms


def role(vm):
    return vm.host.redis().info().get("role")


def primary_of(vms):
    (primary,) = (vm for vm in vms.all if role(vm) == "master")
    return primary


def write_until_disconnected(vm):
    """Return the last value that Redis has acknowledged."""
    redis, acknowledged = vm.host.redis(seconds=30), 0
    with suppress(UnreachableError), redis.connected():
        for _ in count():
            acknowledged = redis.ask("INCR", "writes")
    return acknowledged


@pytest.mark.thorough
@pytest.mark.parametrize("has_own_sentinel", [True, False])
def test_planned_failover_loses_and_rejects_no_write(three, has_own_sentinel):
    old = three.all[0]
    hand_over(three.all[1].host)
    assert primary_of(three) is old
    if not has_own_sentinel:
        old.systemd.stop(SENTINEL)
    with ThreadPoolExecutor() as pool:
        writing = pool.submit(write_until_disconnected, old)
        wait_for(lambda: old.ask("GET", "writes"))
        try:
            hand_over(old.host)
        finally:
            old.ask("CLIENT", "KILL", "TYPE", "normal")
    new = primary_of(three)
    assert new is not old and int(new.ask("GET", "writes")) == writing.result()
    assert {vm.host.sentinel().primary_of(GROUP) for vm in three.all[1:]} == {new.member.address}
    assert old.ask("CONFIG", "GET", "min-replicas-to-write")[1] == "1"


@pytest.mark.thorough
def test_write_waits_while_a_planned_failover_leaves_the_old_primary_without_replicas(
    three, monkeypatch
):
    old = three.all[0]

    def write_without_replicas(*_):
        old.ask("CLIENT", "KILL", "TYPE", "replica")
        old.host.redis(seconds=1).ask("INCR", "writes")

    monkeypatch.setattr("roles.agent.redis.hand_over._HandOver._fail_over", write_without_replicas)
    with pytest.raises(SilentError):
        hand_over(old.host)


@pytest.mark.thorough
def test_planned_failover_gives_up_without_replicas_or_sentinels(three):
    old, *others = three.all
    for vm in others:
        vm.systemd.stop(REDIS)
    with pytest.raises(FailedError, match="no other Redis is left"):
        hand_over(old.host)
    for vm in three.all:
        vm.systemd.stop(SENTINEL)
    with pytest.raises(FailedError, match="no Sentinel answers"):
        hand_over(old.host)
    assert role(old) == "master"


@pytest.mark.thorough
def test_former_primary_is_demoted_at_once_and_killed_if_it_hangs(three):
    old, other, _ = three.all
    address, sentinel = old.member.address, old.host.sentinel()
    demote(old.host, address, other.member.address)
    assert role(old) == "master", "the event is out of date"
    sentinel.ask("SENTINEL", "FAILOVER", GROUP)
    wait_for(lambda: sentinel.primary_of(GROUP) != address)
    new = sentinel.primary_of(GROUP)
    with old.machine.files.lock(old.paths.redis_settings) as try_to_lock:
        assert try_to_lock()
        demote(old.host, address, new)
    assert role(old) == "master", "a planned failover holds the lock"
    demote(old.host, address, new)
    assert old.host.redis().info()["master_host"] == new

    for vm in (other, old):
        vm.systemd.processes[REDIS].send_signal(signal.SIGSTOP)
        demote(vm.host, address, new)
    assert (other.systemd.calls, old.systemd.calls) == ([], [f"kill {REDIS}"])


@pytest.mark.thorough
def test_isolated_sentinel_turns_apps_away_until_the_others_return(three):
    alone, *others = three.all
    sentinel = alone.host.sentinel()
    as_app = alone.host.as_app(
        alone.paths.redis_app, alone.host.endpoint(three.settings["sentinel_port"])
    )

    def admits_app():
        admit_apps_unless_isolated(alone.host)
        return bool(as_app.primary_of(GROUP))

    def send(number):
        for process in (process for vm in others for process in vm.systemd.processes.values()):
            process.send_signal(number)

    sentinel.ask("SENTINEL", "SET", GROUP, "down-after-milliseconds", 1500)
    assert admits_app()
    send(signal.SIGSTOP)
    wait_for(lambda: not admits_app())
    send(signal.SIGCONT)
    wait_for(admits_app)


@pytest.mark.thorough
def test_changes_of_sentinel_need_no_restart(three):
    vm = three.all[1]
    assert all(three.check(each).is_current for each in three.all)
    for name in ("sentinel_unit_options_file", "sentinel_script_file"):
        vm.write(name, "of an earlier version")
        assert not three.check(vm).is_current and three.configure(vm).succeeded
    assert three.configure(vm, redis_down_after_ms=7000).succeeded
    assert "7000" in vm.host.sentinel().ask("SENTINEL", "MASTER", GROUP)
    assert not (vm.restarts(SENTINEL) or vm.restarts())
    assert vm.facts().sentinel_primary == three.all[0].member.address
    with pytest.raises(RedisError, match="NOPERM"):
        Peers(vm.host, 1).redis().ask("GET", "session")


@pytest.mark.parametrize(
    ("has_quorum", "down", "expected"),
    [(True, 2, False), (False, 2, True), (False, 1, False), (False, 0, False)],
)
def test_sentinel_is_isolated_only_if_it_also_misses_most_redis_hosts(has_quorum, down, expected):
    assert is_isolated(has_quorum, ["s_down,slave"] * down + ["slave"] * (3 - down)) == expected


@pytest.mark.parametrize(
    ("changes", "chosen", "has_primary", "expected"),
    [
        ({}, "", True, True),
        ({"flags": "s_down,slave"}, "", True, False),
        ({"master-link-status": "err"}, "", True, False),
        ({"master-link-status": "err"}, "", False, True),
        ({}, "192.0.2.22", True, False),
        ({"slave-priority": "1"}, "192.0.2.22", True, True),
        ({"slave-priority": "1"}, "192.0.2.23", True, False),
    ],
)
def test_failover_waits_for_a_replica_that_sentinel_would_promote(
    changes, chosen, has_primary, expected
):
    replica = {
        "ip": "192.0.2.22",
        "flags": "slave",
        "master-link-status": "ok",
        "slave-priority": "100",
    }
    assert can_promote(replica | changes, chosen, has_primary) == expected
