"""Rollbacks and other decisions of a run if servers fail or differ from the last deploy."""

import signal
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from lab.ledger.traffic import Traffic
from tests.lab import releases
from tests.lab.interrupting import started_deploy
from tests.lab.rig import APP, JAVA_OPTS, Rig
from tests.lab.totals import assert_nothing_lost

pytestmark = [pytest.mark.light, pytest.mark.in_place]

DROP_IN = f"/etc/systemd/system/{APP}.service.d/refusing.conf"
STATE = f"/var/lib/session-cluster/{APP}"
SECOND_TURN = "Start: app2"


@contextmanager
def starts_only_from(cluster: Rig, host: str, release: str) -> Iterator[None]:
    """Let the app on a host start from this release only."""
    test = f"/bin/grep -q /{release}/ /etc/systemd/system/%%n"
    unit = f"[Service]\\nExecStartPre={test}\\n"
    cluster.run(host, f"mkdir -p $(dirname {DROP_IN}) && printf '{unit}' >{DROP_IN}")
    try:
        yield
    finally:
        cluster.run(host, f"rm {DROP_IN} && systemctl daemon-reload")


def environment_files(cluster: Rig) -> dict[str, str]:
    return {host: cluster.run(host, f"cat /etc/{APP}/{APP}.env") for host in ("app1", "app2")}


def test_deploy_rolls_back_if_updated_server_dies(
    cluster: Rig, traffic: Traffic, tmp_path: Path
) -> None:
    before, started = cluster.releases(), cluster.started()
    jar = releases.light(tmp_path / "next.jar")
    with traffic, started_deploy(cluster, jar, until="Record as healthy: app1") as deploy:
        deploy.process.send_signal(signal.SIGSTOP)
        cluster.run("app1", f"flock {STATE}/step systemctl stop '{APP}@*'")
        deploy.process.send_signal(signal.SIGCONT)
        assert deploy.finish() == 1
    assert cluster.releases() == before and cluster.started()["app2"] == started["app2"]
    assert traffic.totals.clean, str(traffic.totals)
    assert cluster.deploy_well().changed == {}


def test_deploy_rolls_back_first_server_if_second_one_fails(
    cluster: Rig, traffic: Traffic, tmp_path: Path
) -> None:
    running = releases.light(tmp_path / "running.jar")
    cluster.deploy_well(running)
    before, bad = cluster.releases(), releases.light(tmp_path / "next.jar")
    with starts_only_from(cluster, "app2", before["app2"]), traffic:
        # If pyinfra retried the rollback, it would take app1 back by one more release.
        outcome = cluster.deploy(bad, flags=("-y", "--retry=1", "--retry-delay=1"))
    assert outcome.exit_code == 1
    assert "The release failed on app2." in outcome.output
    assert "Rolled back: app1." in outcome.output
    assert_nothing_lost(traffic.totals)
    assert cluster.releases() == before
    assert cluster.deploy_well(running).changed == {}


def test_rollback_restores_previous_release_and_settings(cluster: Rig) -> None:
    before, release = environment_files(cluster), cluster.releases()["app1"]
    cluster.deploy_well(f"{JAVA_OPTS} -Dsome=thing")
    assert all("-Dsome=thing" in text for text in environment_files(cluster).values())
    # If one server can't go back, the others stay rolled back, and the next try completes it.
    cluster.run("app2", f"mkdir -p $(dirname {DROP_IN})")
    refusing = "[Service]\\nExecStartPre=/bin/grep -q some=thing /proc/self/environ\\n"
    cluster.run("app2", f"printf '{refusing}' >{DROP_IN}")
    try:
        failed = cluster.deploy(script="rollback.py")
    finally:
        cluster.run("app2", f"rm {DROP_IN} && systemctl daemon-reload")
    assert "The release failed on app2." in failed.output
    assert environment_files(cluster)["app1"] == before["app1"]
    # As if app2 had been reinstalled since: it gets the revision from app1.
    remove_others = 'for each in *; do [ "$each" = "$kept" ] || rm -r "$each"; done'
    kept = f"cd {STATE}/revisions && kept=$(basename $(readlink ../healthy))"
    cluster.run("app2", f"{kept} && {remove_others}")
    outcome = cluster.deploy_well(script="rollback.py")
    assert " gets earlier settings, " in outcome.output
    assert environment_files(cluster) == before
    assert set(cluster.releases().values()) == {release}
    assert cluster.deploy_well().changed == {}


def test_deploy_rolls_back_servers_that_interrupted_run_has_updated(
    cluster: Rig, tmp_path: Path
) -> None:
    before, jar = cluster.releases(), releases.light(tmp_path / "next.jar")
    with started_deploy(cluster, jar, until=SECOND_TURN) as interrupted:
        interrupted.send(signal.SIGKILL)
    updated = cluster.releases()
    assert updated["app1"] != before["app1"] and updated["app2"] == before["app2"]
    with starts_only_from(cluster, "app2", before["app2"]):
        # As if the interrupted run had ended normally: app1 then keeps its release.
        cluster.run("app1", f"rm {STATE}/moved")
        failed = cluster.deploy(jar)
        assert "The release failed on app2." in failed.output
        assert "Rolled back" not in failed.output and cluster.releases() == updated
        cluster.run("app1", f"touch {STATE}/moved")
        failed = cluster.deploy(jar)
        assert "Rolled back: app1." in failed.output and cluster.releases() == before


def test_nginx_files_are_restored_after_failed_reload(cluster: Rig) -> None:
    files = "/etc/nginx/conf.d /etc/nginx/sites-available /etc/nginx/nginx.conf"
    list_checksums = f"find {files} -type f -exec sha256sum {{}} + | sort"
    before = cluster.run("lb1", list_checksums)
    drop_in = "/etc/systemd/system/nginx.service.d/refusing.conf"
    unit = "[Service]\\nExecReload=\\nExecReload=/bin/false\\n"
    cluster.run("lb1", f"mkdir -p $(dirname {drop_in}) && printf '{unit}' >{drop_in}")
    cluster.run("lb1", "systemctl daemon-reload")
    try:
        outcome = cluster.deploy("maintenance=true")
    finally:
        cluster.run("lb1", f"rm {drop_in} && systemctl daemon-reload")
    assert outcome.exit_code == 1 and "Traceback" not in outcome.output
    assert cluster.run("lb1", list_checksums) == before
    cluster.serves()
    cluster.deploy_well()
    assert cluster.deploy_well().changed == {}
