"""From one Redis host to three during traffic; their passwords, and deploys while one is down."""

import shlex
from collections.abc import Iterator
from functools import partial
from pathlib import Path

import pytest

from session_cluster.shared.cluster.paths import Paths
from tests.lab import releases
from tests.lab.redis_hosts import RedisHosts, inventory_of_one, three_redis_hosts
from tests.lab.redis_logins import passwords, refused
from tests.lab.rig import APP, Rig, Seen
from tests.lab.watched import unnoticed_at, watched_at

pytestmark = pytest.mark.light
unnoticed = partial(unnoticed_at, "several Redis hosts")
# Each connection is idle until its one write, like that of an app with few visitors.
WRITES_DURING_HANDOVER = f"""for tenths in $(seq 40); do
    exec 3<>/dev/tcp/127.0.0.1/6379
    echo "auth $(cat {Paths.redis_admin_password_file})" >&3; read -r <&3
    {{ sleep "$tenths"e-1; echo 'set written 1 ex 9' >&3; head -n 1 <&3; }} 2>/dev/null &
done
sh {Paths.handover_script_file}; wait"""


@pytest.fixture(scope="module")
def rig() -> Iterator[Rig]:
    """Yield new hosts; the later tests need the first one's deploy."""
    yield from three_redis_hosts(servers=1, light=True)


def test_visitors_notice_nothing_while_two_redis_hosts_are_added(
    rig: Rig, seen: Seen, tmp_path: Path
) -> None:
    rig.deploy_well(inventory=inventory_of_one(tmp_path, "redis2"))
    with unnoticed(rig, seen, "from one to three"):
        rig.deploy_well()
    assert RedisHosts(rig).leading() == "redis2"
    RedisHosts(rig).well()
    rig.verify_well()
    assert rig.deploy_well().changed == {}
    assert "follows" in rig.status().output


def test_passwords_of_redis_and_sentinel_are_not_exposed(rig: Rig) -> None:
    for path in (Paths.sentinel_password_file, f"/etc/redis/{APP}.password"):
        password = rig.run("redis1", f"cat {path}")
        assert len(password) == 64
        for host in (*rig.members("redis"), *rig.members("app")):
            search = f"grep -rlF {password} /etc /opt /var /run /tmp /home 2>/dev/null || true"
            assert rig.run(host, search, user="admin") == ""
            assert password not in rig.run(host, "ps axww")
            assert password not in rig.run(host, "journalctl -q --no-pager")


def test_app_can_query_sentinel_but_not_control_it(rig: Rig) -> None:
    login = f"REDISCLI_AUTH=$(cat /etc/redis/{APP}.password) redis-cli --user {APP} -p 26379"
    query = f"{login} sentinel get-master-addr-by-name {Paths.redis_group}"
    assert rig.run("redis1", query).split()[0] in map(rig.address, rig.members("redis"))
    for command in (
        f"failover {Paths.redis_group}",
        f"set {Paths.redis_group} quorum 1",
        f"reset {Paths.redis_group}",
    ):
        assert "NOPERM" in rig.run("redis1", f"{login} sentinel {command}")
    assert "NOAUTH" in rig.run("redis1", "redis-cli -p 26379 sentinel masters")


def test_password_rotation_goes_unnoticed_without_full_copies(rig: Rig, seen: Seen) -> None:
    redis = RedisHosts(rig)
    redis.well()
    old, primary = passwords(rig), redis.leading()
    assert len(old) == 9
    copies = redis.copied(primary)
    with unnoticed(rig, seen, "new passwords"):
        rotated = rig.deploy_well(script="rotate.py", flags=["-y", "--diff", "-vvv", "--debug"])
    redis.well()
    new = passwords(rig)
    assert refused(rig, old) and not set(old.values()) & set(new.values())
    assert not [secret for secret in (*old.values(), *new.values()) if secret in rotated.output]
    assert (redis.leading(), redis.copied(primary)) == (primary, copies)
    assert rig.deploy_well().changed == {}


@pytest.mark.sweep
def test_deploys_go_unnoticed_without_a_dead_replica(rig: Rig, seen: Seen, tmp_path: Path) -> None:
    redis, before = RedisHosts(rig), rig.releases()
    redis.well()
    # The light app asks this host's Sentinel last.
    dead, without = "redis3", "without=redis3"
    assert redis.leading() != dead
    hotfix = releases.light(tmp_path / "hotfix.jar")
    rig.container(dead).kill()

    stopped = rig.deploy(hotfix)
    assert stopped.exit_code == 1 and f"--data {without}." in stopped.output, stopped.output
    stopped = rig.deploy(hotfix, f"{without},redis1")
    assert stopped.exit_code == 1 and "is no majority" in stopped.output, stopped.output
    assert rig.releases() == before

    with watched_at("a Redis host is down", rig, seen, without) as watched:
        with watched.unnoticed("a release and a rollback"):
            output = rig.deploy_well(hotfix, without).output
            assert "Redis hosts left: 2 of 3, required: 2" in output, output
            assert rig.releases() != before
            rig.deploy_well(without, script="rollback.py")
        assert rig.releases() == before
        with watched.interrupting("a switch to sticky"):
            rig.deploy_well("session_profile=sticky", without)

    rig.container(dead).start()
    redis.well()
    rig.deploy_well()
    rig.verify_well(only="redis_hosts or sessions")


def test_primary_rejects_no_write_while_it_hands_over(rig: Rig) -> None:
    redis = RedisHosts(rig)
    redis.well()
    old = redis.leading()
    replies = rig.run(old, f"bash -c {shlex.quote(WRITES_DURING_HANDOVER)}").split()
    assert set(replies) <= {"+OK"}
    redis.well()
    assert redis.leading() != old
    assert redis.ask(old, "config get min-replicas-to-write").split()[1] == "1"
