"""Blue-green rollouts with light app servers: units, ports, killed runs and other servers."""

import json
from itertools import cycle
from pathlib import Path

import pytest

from lab.ledger.traffic import Traffic
from lab.topology import PROJECT
from session_cluster.verify.target import Target
from tests.lab import releases
from tests.lab.host_faults import rebooted
from tests.lab.interrupting import converge, killed_at
from tests.lab.regulars import regulars
from tests.lab.rig import APP, VISITORS, Rig, Seen, wait_until
from tests.lab.test_health_checks import IMPATIENT
from tests.lab.totals import assert_nothing_lost

pytestmark = pytest.mark.light

IN_PLACE = "restarts=in_place"
STICKY = "session_profile=sticky"
PORTS = {"8080", "18080"}


def ports(rig: Rig) -> list[set[str]]:
    """Return the ports of each server's instances; one server may be a slot ahead."""
    script = "ss -Hltn | sed -n 's/.*:\\(1\\?8080\\) .*/\\1/p'"
    return [set(rig.run(name, script).split()) for name in rig.members("app")]


def each_server_has_one_instance(rig: Rig) -> bool:
    return all(len(of_server) == 1 for of_server in ports(rig))


def test_release_and_rollback_next_to_the_running_one_go_unnoticed(
    cluster: Rig, traffic: Traffic, tmp_path: Path
) -> None:
    before, units, port = cluster.releases(), cluster.started(), ports(cluster)
    with traffic:
        outcome = cluster.deploy_well(releases.light(tmp_path / "new.jar"))
        assert ports(cluster) == [PORTS - each for each in port]
        new = cluster.releases()["app1"]
        cluster.verify_well(only="ports or releases")
        cluster.deploy_well(script="rollback.py")
    assert "blue-green on app1" in outcome.output
    assert_nothing_lost(traffic.totals)
    assert cluster.releases() == before
    assert ports(cluster) == port
    assert cluster.started() != units
    # Another rollback skips the release that was rolled back, unless its name is given.
    dry = {"script": "rollback.py", "flags": ["--dry"]}
    planned = f" → {new} with its settings, "
    assert planned not in cluster.deploy(**dry).output
    assert planned in cluster.deploy_well(f"release={new}", **dry).output
    # The unit's commands concern the release that visitors see.
    for command in ("restart", "reload-or-restart"):
        process = cluster.started()["app1"]
        cluster.run("app1", f"systemctl {command} {APP}")
        wait_until(lambda old=process: cluster.started()["app1"] not in (old, "0"))
    cluster.run("app1", f"systemctl stop {APP} && ! pgrep -u {APP} && systemctl start {APP}")
    wait_until(lambda: cluster.started()["app1"] != "0")
    assert ports(cluster) == port


def test_visitors_never_meet_a_release_that_fails(
    cluster: Rig, traffic: Traffic, tmp_path: Path
) -> None:
    before, units, port = cluster.releases(), cluster.started(), ports(cluster)
    with traffic:
        bad = releases.light_that_answers_500(tmp_path / "bad.jar")
        outcome = cluster.deploy(bad, *IMPATIENT, f"report_folder={tmp_path}")
    (report,) = (json.loads(file.read_text()) for file in tmp_path.glob("*.json"))
    checks = {each["check"]: each["passed"] for each in report["health_checks"]}
    assert checks.pop("returning visitor")
    assert checks == {"start": True, "readiness": True, "sessions": False, "smoke": False}
    assert 0 < report["requests"][0]["served"] < traffic.totals.requests
    assert outcome.exit_code == 1
    assert f"Active releases: app1: {before['app1']}, " in outcome.output
    assert_nothing_lost(traffic.totals)
    assert (cluster.releases(), cluster.started(), ports(cluster)) == (before, units, port)
    assert cluster.deploy_well().changed == {}


@pytest.mark.one_server
def test_site_with_one_server_stays_up(cluster: Rig, traffic: Traffic, tmp_path: Path) -> None:
    with traffic:
        cluster.deploy_well(releases.light(tmp_path / "one.jar"))
    assert_nothing_lost(traffic.totals)
    # With restarts in place, the servers return to their own port.
    cluster.deploy_well(IN_PLACE)
    assert ports(cluster) == [{"8080"}]


@pytest.mark.one_server
def test_status_logs_and_drop_ins_know_both_slots(sticky, tmp_path):
    folder, old = f"/etc/systemd/system/{APP}.service.d", sticky.releases()["app1"]
    options = r"[Service]\nExecStartPre=/bin/sh -c 'echo from a drop-in; sleep 1'\n"
    sticky.run("app1", f'mkdir -p {folder} && printf "{options}" >{folder}/override.conf')
    try:
        data = (releases.light(tmp_path / "named.jar"), STICKY)
        sticky.deploy_well(*data)
    finally:
        sticky.run("app1", f"rm -r {folder} && systemctl daemon-reload")
    new, status = sticky.releases()["app1"], sticky.status().output
    assert f": draining, {old}" in status and f": active, {new}" in status
    sticky.run("app1", f"journalctl -u {APP} | grep 'from a drop-in'")
    sticky.run("app1", f"journalctl -u '{APP}@*' | grep '/{new}.*from a drop-in'")
    assert "its other slot is draining" in sticky.verify_well(*data, only="releases").output
    assert sticky.deploy_well(*data).changed == {}


@pytest.mark.one_server
def test_rollback_returns_at_once_to_a_release_that_still_runs(
    sticky: Rig, target: Target, tmp_path: Path, seen: Seen
) -> None:
    before = sticky.started()
    with Traffic(target, VISITORS) as traffic:
        sticky.deploy_well(releases.light(tmp_path / "regretted.jar"), STICKY)
        outcome = sticky.deploy_well(STICKY, script="rollback.py")
    seen("release and rollback, sticky", traffic)
    assert "already running on app1" in outcome.output
    assert_nothing_lost(traffic.totals)
    assert sticky.started() == before
    assert sticky.deploy_well(STICKY).changed == {}


@pytest.mark.one_server
def test_rollback_to_a_release_that_still_runs_needs_its_journey(sticky, tmp_path):
    sticky.deploy_well(releases.light(tmp_path / "kept.jar"), STICKY)
    before = sticky.started()
    # Without one of its own, as after an earlier kit's deploy, a revision gets today's.
    sticky.run("app1", "find /var/lib/session-cluster -name journey -delete")
    outcome = sticky.deploy(STICKY, 'journey=[{"get": "/missing"}]', script="rollback.py")
    assert "already running on" in outcome.output
    assert outcome.exit_code == 1 and "health check failed: smoke" in outcome.output
    assert sticky.started() == before
    sticky.serves()


def test_app_that_cannot_run_twice_on_a_host_restarts_in_place(
    cluster: Rig, traffic: Traffic, tmp_path: Path
) -> None:
    first, second = (
        releases.light_that_runs_once_per_host(tmp_path / name) for name in ("1.jar", "2.jar")
    )
    cluster.deploy_well(first)
    with traffic:
        outcome = cluster.deploy_well(second)
    assert "can't run twice on this host: Port 9999 was already in use" in outcome.output
    assert_nothing_lost(traffic.totals)
    assert each_server_has_one_instance(cluster)


@pytest.mark.parametrize("profile", ["sticky", "clustered"])
@pytest.mark.one_server
def test_host_stops_a_draining_slot_after_its_last_session(cluster, tmp_path, profile):
    lasting = ("linger=1h", "session_timeout=10s")
    cluster.deploy_well(f"session_profile={profile}", *lasting)
    cluster.stop_draining(f"session_profile={profile}", *lasting)
    cluster.deploy_well(releases.light(tmp_path / "next.jar"), STICKY, *lasting)
    ended = cluster.run("lb1", f"grep -m 1 '^# Backend.* draining' /etc/nginx/conf.d/{APP}-*")
    wait_until(lambda: each_server_has_one_instance(cluster))
    for cookie in ("SESSION=ended", "JSESSIONID=ended", f"JSESSIONID=a.{ended.split()[2]}") * 7:
        with cluster.client() as client:
            assert client.get("/note", headers={"Cookie": cookie}).status_code == 200


def test_removed_server_keeps_its_visitors_and_added_one_moves_none(sticky, tmp_path):
    fewer = tmp_path / "lab.py"
    fewer.write_text((PROJECT / "inventory/lab.py").read_text() + "app = app[:1]\n")
    with regulars(sticky) as visitors:
        assert "when linger ends" in sticky.deploy_well(STICKY, inventory=fewer).output
        visitors.join()
        sticky.deploy_well(STICKY)


STEPS = ["Start", "Run the health checks", "Record as healthy", "Cut over", "Drain"]


@pytest.mark.parametrize(
    "scripts",
    [
        ("deploy.py", "rollback.py"),
        pytest.param(("rollback.py", "deploy.py"), marks=pytest.mark.sweep),
    ],
    ids=" and ".join,
)
def test_next_run_completes_after_a_kill_at_each_step(sticky, scripts):
    with regulars(sticky) as visitors:
        for number, (step, then) in enumerate(zip(STEPS, cycle(scripts))):
            if then == "rollback.py":
                sticky.deploy_well(STICKY, f"release_label=good{number}")
            assert killed_at(sticky, step, STICKY, f"release_label=killed{number}")
            sticky.deploy_well(STICKY, script=then)
            visitors.assert_unharmed()
    converge(sticky, STICKY)


@pytest.mark.parametrize(
    "step", [STEPS[2], *(pytest.param(STEPS[n], marks=pytest.mark.sweep) for n in (1, 3))]
)
def test_site_serves_after_a_kill_and_reboots(cluster, step):
    assert killed_at(cluster, step, "release_label=killed")
    for name, unit in (("app1", APP), ("app2", APP), ("lb1", "nginx")):
        with rebooted(cluster, name, unit):
            pass
    wait_until(lambda: cluster.serves() is None)
    with regulars(cluster):
        converge(cluster, "release_label=killed")
    assert each_server_has_one_instance(cluster)
