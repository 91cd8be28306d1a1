"""Redis's settings change while it runs; if it must restart, the deploy announces that."""

from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from lab.ledger.traffic import Traffic
from tests.lab.agreement import KEPT
from tests.lab.removal import ADMIN
from tests.lab.rig import APP, Rig

pytestmark = [pytest.mark.light, pytest.mark.one_server]

CONFIGURE = "Configure Redis and wait until it answers"
RESTART = "Redis on redis1 restarts"

SESSIONS, MEGABYTE = 400, 2**20
FILL = f"""
for number = 1, {SESSIONS} do
    local key = 'spring:session:sessions:filler-' .. number
    redis.call('HSET', key, 'sessionAttr:uploadedImage', string.rep('x', {MEGABYTE}))
    redis.call('EXPIRE', key, 1800)
end
"""
EMPTY = f"for number = 1, {SESSIONS} do redis.call('DEL', '{{key}}' .. number) end".replace(
    "{key}", "spring:session:sessions:filler-"
)


def redis_process(cluster: Rig) -> str:
    return cluster.run("redis1", "systemctl show -p MainPID --value redis-server")


@contextmanager
def large_sessions(cluster: Rig) -> Iterator[None]:
    """Fill Redis with several hundred megabytes of sessions."""
    cluster.run("redis1", f'{ADMIN} EVAL "{FILL}" 0')
    try:
        yield
    finally:
        cluster.run("redis1", f'{ADMIN} EVAL "{EMPTY}" 0')


def test_redis_memory_limit_changes_without_restart(cluster: Rig, traffic: Traffic) -> None:
    before = redis_process(cluster)
    with large_sessions(cluster):
        with traffic:
            outcome = cluster.deploy_well("redis_memory_percent=50")
        memory = cluster.run("redis1", f"{ADMIN} info memory")
    assert int(memory.partition("used_memory:")[2].split()[0]) > SESSIONS * MEGABYTE
    assert traffic.totals.clean, str(traffic.totals)
    assert redis_process(cluster) == before
    assert outcome.changed == {CONFIGURE: ["redis1"]}
    assert RESTART not in outcome.output and KEPT in outcome.output
    limits = cluster.run(
        "redis1", f"{ADMIN} config get maxmemory | tail -n 1; sed -n 's/kB//p' /proc/meminfo"
    ).split()
    memory_mb = int(limits[limits.index("MemTotal:") + 1]) // 1024
    assert int(limits[0]) == memory_mb * 50 // 100 * MEGABYTE
    assert cluster.deploy_well("redis_memory_percent=50").changed == {}


def test_deploy_announces_restart_of_redis(cluster: Rig) -> None:
    other = "/var/log/redis/other.log"
    edit = f"sed -i 's|^logfile .*|logfile {other}|' /etc/redis/session-cluster.conf"
    cluster.run("redis1", f"{edit} && systemctl restart redis-server")
    before = redis_process(cluster)
    planned = cluster.deploy_well(flags=["--dry"])
    notice = f"{RESTART} (logfile from {other} to /var/log/redis/redis-server.log): requests that"
    assert notice in planned.output and redis_process(cluster) == before
    output = cluster.deploy_well().output
    assert notice in output and KEPT in output and redis_process(cluster) != before
    assert cluster.deploy_well().changed == {}


def test_redis_password_changes_without_restart(cluster: Rig) -> None:
    before = redis_process(cluster)
    cluster.run("redis1", f"rm /etc/redis/{APP}.password")
    cluster.deploy_well()
    assert redis_process(cluster) == before
    cluster.verify_well(only="sessions")
