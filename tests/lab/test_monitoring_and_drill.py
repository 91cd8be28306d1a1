"""Tested backups, the drill, and Debian's Prometheus, in which real faults trigger every alert."""

import json
import re
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from tenacity import retry, stop_after_delay, wait_fixed

from lab import commands
from lab.certificates import NAMES, issue
from tests.lab import prometheus
from tests.lab.prometheus import FOLDER, PATHS, RULES, start_prometheus
from tests.lab.redis_hosts import RedisHosts
from tests.lab.redundant_site import check_status, redundant_site
from tests.lab.rig import APP, Rig
from tests.lab.virtual_ip import settings

pytestmark = pytest.mark.light


@pytest.fixture(scope="module")
def rig() -> Iterator[Rig]:
    yield from redundant_site()


def delay_the_election(rig: Rig, primary: str) -> None:
    """Stop the other Sentinels when the primary dies, until systemd would have restarted it."""
    stall = (
        f"while (: </dev/tcp/{rig.address(primary)}/6379); do sleep 0.2; done; "
        "systemctl stop redis-sentinel; sleep 7; systemctl start redis-sentinel"
    )
    for host in {*rig.members("redis")} - {primary}:
        rig.run(host, f"systemd-run --quiet bash -c '{stall}'")


def test_drill_survives_failures_and_restores_a_tested_backup(rig: Rig, tmp_path: Path) -> None:
    data = (*settings(rig), f"backup_folder={tmp_path}", f"report_folder={tmp_path}")
    assert check_status(rig) == (1, "WARNING: redis1: no backup yet")
    redis = RedisHosts(rig)
    with rig.client() as visitor:
        for _ in range(3):
            visitor.post(rig.page, content="a note")
        backup = commands.backup(rig.topology, *data).output
        assert "A test restore recovered 3 sessions" in backup, backup
        assert check_status(rig) == (0, "OK: all hosts are healthy")
        redis.ask(redis.leading(), "flushall")
        refused = rig.deploy(*data, script="drill.py")
        assert refused.exit_code == 1 and f"drill_confirm={APP}" in refused.output
        delay_the_election(rig, redis.leading())
        rig.deploy_well(*data, "staging=true", script="drill.py")
        assert visitor.get(rig.page).text == "a note"
    (report,) = tmp_path.glob("*-drill.json")
    exercises = json.loads(report.read_text())["exercises"]
    assert [(each["passed"], each["sessions_lost"]) for each in exercises] == [(True, 0)] * 4
    # The light app doesn't wait for a failover.
    assert exercises[1]["failed"] > 0 and "3 sessions restored" in exercises[3]["result"]


@retry(stop=stop_after_delay(60), wait=wait_fixed(1), reraise=True)
def wait_for_dashboard(rig: Rig, alerts: set[str]) -> None:
    page = prometheus.dashboard(rig)
    assert "Redis replicas" in page and "no data" not in page, page
    assert prometheus.firing(page) == alerts


def test_each_alert_fires_for_its_fault(rig: Rig, tmp_path: Path) -> None:
    redis = RedisHosts(rig)
    primary = redis.leading()
    replica = min({*rig.members("redis")} - {primary})
    hosts, firing = ["lb1", "app1", primary, replica], set[str]()
    site = (*settings(rig), f"server_names={json.dumps(NAMES)}", *issue(rig.topology).data)
    data = (*site, f"metrics_folder={FOLDER}", 'firewall_open={"9100": []}')
    rig.deploy_well(*data)
    assert rig.deploy_well(*data).changed == {}
    start_prometheus(rig, hosts)

    def expect(*alerts: str) -> None:
        prometheus.write_metrics(rig, hosts)
        firing.update(alerts)
        wait_for_dashboard(rig, firing)

    commands.backup(rig.topology, *data, f"backup_folder={tmp_path}")
    expect()
    assert commands.backup(rig.topology, *data, "backup_folder=/dev/null/none").exit_code == 1
    expect("BackupFailed")
    for host in hosts:
        rig.run(host, f"date -d '27 hours ago' '+backup_time %s' >{PATHS.state}/backups")
    expect("BackupOverdue")
    short = issue(rig.topology, "short", not_after=datetime.now(UTC) + timedelta(days=5))
    rig.deploy_well(*data, *short.data, "without=app2")
    expect("CertificateExpires", "ServerOutOfRotation")
    rig.run("app1", f"echo '# edited' >>{PATHS.properties_file}")
    expect("Drift")
    rig.run(primary, f"touch {PATHS.redis_damaged_file}")
    expect("Warning")
    rig.run(replica, "systemctl stop redis-server")
    expect("ServiceDown", "ReplicaMissing")
    assert check_status(rig, *data)[0] == 1
    redis.ask(primary, "set spring:session:sessions:evicted s ex 1800")
    redis.ask(primary, "config set maxmemory 1mb")
    # It refuses writes now.
    expect("RedisMemoryLow", "RedisEvicting", "Degraded", "SiteDown")
    assert check_status(rig, *data)[0] == 2
    age = f"sed -i '/^session_cluster_written/s/ .*/ 1/' {FOLDER}/session*.prom"
    rig.run(hosts.pop(), f"systemctl stop {PATHS.metrics_unit}.timer {PATHS.metrics_unit}; {age}")
    expect("MetricsStale")
    assert firing == set(re.findall(r"alert: SessionCluster(\w+)", RULES))

    rig.run(primary, f"rm {PATHS.redis_damaged_file}")
    rig.deploy_well(*site)
    assert rig.run("lb1", f"find {FOLDER} /etc/systemd -name '*{PATHS.metrics_unit}*'") == ""
