"""`logs` with Debian 12's journalctl, and the firewall's verification after a swap."""

import subprocess
from secrets import token_hex

import pytest

from lab import commands
from lab.topology import PROJECT
from tests.lab.rig import APP, Rig, wait_until

pytestmark = [pytest.mark.light, pytest.mark.one_server]


def logs(rig: Rig, *options: str) -> str:
    return subprocess.run(
        [commands.BIN / "session-cluster", "logs", commands.LAB_INVENTORY, *options],
        cwd=PROJECT,
        env=commands.lab_environment(rig.topology),
        capture_output=True,
        text=True,
        check=True,
    ).stdout


def test_logs_since_a_time_end_with_the_newest_line(cluster: Rig) -> None:
    mark, since = token_hex(4), "--since=10 minutes ago"
    entry = f"MESSAGE={mark}-%s.\\nUNIT={APP}@blue.service\\n"
    cluster.run("app1", f"for n in $(seq 150); do printf '{entry}' $n | logger --journald; done")
    wait_until(lambda: f"{mark}-150." in logs(cluster), 30)
    assert logs(cluster, since).count(mark) == 150
    last = logs(cluster, since, "--lines=2")
    assert last.count(mark) == 2 and f"{mark}-150." in last


def test_redis_stays_open_until_the_deploy_after_the_draining(cluster: Rig) -> None:
    sticky = ("firewall=on", "session_profile=sticky")
    cluster.deploy_well("firewall=on")
    with cluster.client() as visitor:
        visitor.post(cluster.page, content="a note")
    cluster.deploy_well(*sticky)
    verified = cluster.verify_well(*sticky, only="firewall")
    assert "Redis stays open to the app servers" in verified.output
    cluster.stop_draining(*sticky)
    assert "Redis stays open" in cluster.verify_well(*sticky, only="firewall").output
    cluster.deploy_well(*sticky)
    assert "Redis stays open" not in cluster.verify_well(*sticky, only="firewall").output
