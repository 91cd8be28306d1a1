"""From one Redis host to three during traffic, and the protection of their passwords."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from session_cluster.cluster.paths import Paths
from tests.lab.redis_hosts import RedisHosts, inventory_of_one, three_redis_hosts
from tests.lab.rig import APP, Rig, Seen
from tests.lab.watched import unnoticed_at

KINDS = ["light", pytest.param("spring", marks=pytest.mark.sweep)]


@pytest.fixture(scope="module", params=KINDS)
def rig(request: pytest.FixtureRequest) -> Iterator[Rig]:
    """Yield bare hosts; the later tests need the first one's deploy."""
    yield from three_redis_hosts(light=request.param == "light")


def test_visitors_notice_nothing_while_two_redis_hosts_are_added(
    rig: Rig, seen: Seen, tmp_path: Path
) -> None:
    rig.deploy_well(inventory=inventory_of_one(tmp_path, "redis2"))
    with unnoticed_at("several Redis hosts", rig, seen, "from one to three"):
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
