"""Redis keeps sessions while a cache grows, and starts with outdated TLS settings in its file."""

import subprocess

import pytest

from lab import commands
from lab.lab import Lab
from lab.topology import PROJECT
from session_cluster.shared.cluster.paths import Paths
from tests.lab import releases
from tests.lab.removal import ADMIN
from tests.lab.rig import APP, Rig

pytestmark = [pytest.mark.light, pytest.mark.one_server]

# The service that deletes cache entries looks for new prefixes only every few seconds.
WAIT_FOR_PREFIX = "timeout 30 sh -c 'until pgrep -f price[s]: >/dev/null; do sleep 0.2; done'"
CACHE = 'redis_key_prefixes=["prices::"]'
SESSIONS = 3000
# A single command creates them all, so that they have the same age. They expire in half an hour.
MAKE_SESSIONS = (
    f"{ADMIN} eval \"for i = 1, {SESSIONS} do redis.call('set', 'spring:session:sessions:' .. i,"
    " string.rep('s', 1000), 'EX', 1800) end\" 0"
)
# Writes three times as much as Redis may store, as fast as possible: 1 KB each, without expiry.
FILL_CACHE = """
value=$(head -c 1000 /dev/zero | tr '\\0' x)
awk -v value="$value" 'BEGIN { for (i = 0; i < 180000; i++) {
    key = "prices::" i
    printf "*3\\r\\n$3\\r\\nSET\\r\\n$%d\\r\\n%s\\r\\n$1000\\r\\n%s\\r\\n", length(key), key, value
} }' | REDISCLI_AUTH=$(cat /etc/redis/admin.password) redis-cli --pipe 2>&1 | tail -n 1
"""


def count_sessions(rig: Lab) -> int:
    """Return the number of sessions in Redis."""
    found = rig.run("redis1", f"{ADMIN} --scan --pattern 'spring:session:sessions:*'")
    return len(found.split())


def test_growing_cache_evicts_no_sessions(cluster: Rig) -> None:
    cluster.deploy_well(CACHE)
    cluster.run("redis1", WAIT_FOR_PREFIX)
    maxmemory = cluster.run("redis1", f"{ADMIN} config get maxmemory | tail -n 1").strip()
    cluster.run("redis1", f"{ADMIN} config set maxmemory 60mb")
    try:
        cluster.run("redis1", MAKE_SESSIONS)
        before = count_sessions(cluster)
        assert before >= SESSIONS
        cluster.run("redis1", FILL_CACHE)
        assert count_sessions(cluster) == before
        # New visitors still get a session.
        cluster.serves()
        assert cluster.run("redis1", f"{ADMIN} set spring:session:sessions:new s ex 9") == "OK\n"
    finally:
        cluster.run("redis1", f"{ADMIN} config set maxmemory {maxmemory}")
        cluster.run("redis1", f"{ADMIN} flushall")
    assert cluster.deploy_well(CACHE).changed == {}


def test_evictions_show_until_a_deploy_raises_the_limit(cluster: Rig) -> None:
    site = ("metrics_folder=/var/lib/metrics", "backup_max_hours=0")

    def look(percent):
        check = [commands.BIN / "session-cluster", "status", "--check", commands.LAB_INVENTORY]
        check += [f"--data={each}" for each in (*site, percent)]
        write = f"sh {Paths(APP).metrics_script}"
        metric = cluster.run("redis1", f"{write}; grep '^[a-z_]*evicting' /var/lib/metrics/*.prom")
        environment = commands.lab_environment(cluster.topology)
        status = subprocess.run(check, cwd=PROJECT, env=environment, capture_output=True, text=True)
        return status, metric.split()[-1]

    cluster.deploy_well(*site, "redis_memory_percent=10")
    cluster.run("redis1", f"{ADMIN} config set maxmemory 4mb; {MAKE_SESSIONS}")
    status, metric = look("redis_memory_percent=10")
    assert (status.returncode, metric) == (1, "1"), status.stdout
    assert "raise redis_memory_percent" in status.stdout
    cluster.deploy_well(*site, "redis_memory_percent=20")
    status, metric = look("redis_memory_percent=20")
    assert (status.returncode, metric) == (0, "0"), status.stdout
    cluster.run("redis1", f"{ADMIN} flushall")


def test_failed_release_leaves_nothing_in_the_cache(cluster, tmp_path):
    cluster.deploy_well(CACHE)
    cluster.run("redis1", f"{ADMIN} mset prices::1 old spring:session:sessions:kept s")
    failed = cluster.deploy(CACHE, releases.light_that_answers_500(tmp_path / "broken.jar"))
    assert failed.exit_code == 1 and "Emptied the caches in Redis (prices::)" in failed.output
    deleted = [
        cluster.run("redis1", f"{ADMIN} del {key}")
        for key in ("prices::1", "spring:session:sessions:kept")
    ]
    assert deleted == ["0\n", "1\n"]


def test_redis_starts_with_outdated_tls_settings(cluster: Rig) -> None:
    # Sentinel makes Redis write its settings to this file, and nothing removes them later.
    outdated = "tls-port 6380\\ntls-replication yes\\ntls-cert-file /gone\\ntls-key-file /gone\\n"
    cluster.run("redis1", f"printf '{outdated}' >>/etc/redis/redis.conf")
    cluster.run("redis1", "systemctl restart redis-server")
    assert cluster.run("redis1", f"{ADMIN} ping") == "PONG\n"
    cluster.serves()
    cluster.run("redis1", "sed -i '/^tls-/d' /etc/redis/redis.conf")
