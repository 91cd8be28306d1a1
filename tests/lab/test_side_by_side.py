"""A release that starts next to the running one: visitors never meet it before it has passed."""

import json
from pathlib import Path

import pytest
from tenacity import retry, retry_if_result, stop_after_delay, wait_fixed

from lab.ledger.traffic import Traffic
from tests.lab import releases
from tests.lab.interrupting import converge, killed_at
from tests.lab.rig import APP, SETTLE, Rig, Seen
from tests.lab.test_unnoticed import assert_nothing_lost
from verify.target import Target

pytestmark = pytest.mark.light

IN_PLACE = "restarts=in_place"
STICKY = "session_profile=sticky"
PORTS = {"8080", "18080"}


def ports(rig: Rig) -> set[str]:
    """Return the ports at which the app servers' instances listen."""
    script = "ss -Hltn | sed -n 's/.*:\\(1\\?8080\\) .*/\\1/p'"
    return {port for name in rig.members("app") for port in rig.run(name, script).split()}


def test_release_and_rollback_next_to_the_running_one_go_unnoticed(
    cluster: Rig, traffic: Traffic, tmp_path: Path
) -> None:
    before, units, port = cluster.releases(), cluster.started(), ports(cluster)
    with traffic:
        outcome = cluster.deploy_well(releases.light(tmp_path / "new.jar"))
        assert ports(cluster) == PORTS - port
        cluster.verify_well()
        cluster.deploy_well(script="rollback.py")
    assert "at the same time, next to what runs there" in outcome.output
    assert_nothing_lost(traffic.totals)
    assert cluster.releases() == before
    assert ports(cluster) == port
    assert cluster.started() != units
    # The unit's commands concern the release that visitors see.
    log = cluster.run("app1", f"systemctl restart {APP} && systemctl is-active {APP}")
    assert log == "active\n" and ports(cluster) == port


def test_visitors_never_meet_a_release_that_fails(
    cluster: Rig, traffic: Traffic, tmp_path: Path
) -> None:
    before, units, port = cluster.releases(), cluster.started(), ports(cluster)
    with traffic:
        bad = releases.light_that_answers_500(tmp_path / "bad.jar")
        outcome = cluster.deploy(bad, f"report_folder={tmp_path}")
    (report,) = (json.loads(file.read_text()) for file in tmp_path.glob("*.json"))
    checks = {each["check"]: each["passed"] for each in report["health_checks"]}
    assert checks == {"start": True, "readiness": True, "sessions": False, "smoke": False}
    assert 0 < report["requests"][0]["served"] < traffic.totals.requests
    assert outcome.exit_code == 1
    assert "No visitor has reached it, and the servers go on as before." in outcome.output
    assert_nothing_lost(traffic.totals)
    assert (cluster.releases(), cluster.started(), ports(cluster)) == (before, units, port)
    assert cluster.deploy_well().changed == {}


def test_site_with_one_server_stays_up(cluster: Rig, traffic: Traffic, tmp_path: Path) -> None:
    cluster.deploy_well("without=app2")
    with traffic:
        cluster.deploy_well(releases.light(tmp_path / "one.jar"), "without=app2")
    assert_nothing_lost(traffic.totals)
    # With restarts in place, the servers return to their own port.
    cluster.deploy_well(IN_PLACE)
    assert ports(cluster) == {"8080"}


def test_release_and_switches_of_the_profile_end_no_session(
    sticky: Rig, target: Target, tmp_path: Path, seen: Seen
) -> None:
    jar = releases.light(tmp_path / "sticky.jar")
    for profile in ("sticky", "clustered", "sticky"):
        data = (jar, f"session_profile={profile}")
        with Traffic(target) as traffic:
            outcome = sticky.deploy_well(*data)
            assert ports(sticky) == PORTS
        seen(f"release next to the running one, {profile}", traffic)
        assert "Visitors with a session continue in the previous release" in outcome.output
        assert_nothing_lost(traffic.totals)
        assert "previous release until" in sticky.status().output
        assert "another release keeps its visitors at port" in sticky.verify_well(*data).output
        assert sticky.deploy_well(*data).changed == {}


def test_rollback_returns_at_once_to_a_release_that_still_runs(
    sticky: Rig, target: Target, tmp_path: Path, seen: Seen
) -> None:
    before = sticky.started()
    with Traffic(target) as traffic:
        sticky.deploy_well(releases.light(tmp_path / "regretted.jar"), STICKY)
        outcome = sticky.deploy_well(STICKY, script="rollback.py")
    seen("release and rollback, sticky", traffic)
    assert "without a restart, because it still runs" in outcome.output
    assert_nothing_lost(traffic.totals)
    assert sticky.started() == before
    assert sticky.deploy_well(STICKY).changed == {}


def test_rollback_to_a_release_that_still_runs_needs_its_journey(sticky, tmp_path):
    sticky.deploy_well(releases.light(tmp_path / "kept.jar"), STICKY)
    before = sticky.started()
    outcome = sticky.deploy(STICKY, 'journey=[{"get": "/missing"}]', script="rollback.py")
    assert "because it still runs" in outcome.output
    assert outcome.exit_code == 1 and "gate failed: smoke" in outcome.output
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
    assert ports(cluster) == {"8080"}


@pytest.mark.parametrize("lasting", [("linger=30s",), ("linger=1h", "session_timeout=20s")])
def test_host_ends_a_previous_release_that_keeps_its_visitors(
    sticky: Rig, tmp_path: Path, lasting: tuple[str, ...]
) -> None:
    """The host ends it after `linger`, or when its last session has expired."""
    sticky.deploy_well(STICKY, *lasting)
    data = (releases.light(tmp_path / "next.jar"), STICKY, *lasting)
    sticky.deploy_well(*data)
    (port,) = PORTS - {sticky.app_url("app1").rpartition(":")[2]}

    @retry(retry=retry_if_result(bool), stop=stop_after_delay(120), wait=wait_fixed(1))
    def previous_release_runs() -> bool:
        return port in ports(sticky)

    previous_release_runs()
    for _ in range(20):
        # An API client keeps only the session cookie.
        with sticky.client() as client:
            assert client.get("/note", headers={"Cookie": "SESSION=ended"}).status_code == 200
    assert "previous release until" not in sticky.status().output
    sticky.verify_well(*data)


KILLED_AT = [
    "Make it the main process, or stop it if a server has failed",
    SETTLE,
    "Stop the previous release when its open requests have ended",
]


@pytest.mark.parametrize(
    ("step", "then"),
    [*((step, "restarts=auto") for step in KILLED_AT), (KILLED_AT[-1], IN_PLACE)],
)
def test_next_deploy_completes_a_killed_one(
    cluster: Rig, traffic: Traffic, tmp_path: Path, step: str, then: str
) -> None:
    jar = releases.light(tmp_path / f"{len(step)}.jar")
    with traffic:
        assert killed_at(cluster, step, jar) == step
        converge(cluster, jar, then)
    assert_nothing_lost(traffic.totals)
    assert len(ports(cluster)) == 1


@pytest.mark.sweep
@pytest.mark.parametrize("step", ["Check that the load balancers reach it", *KILLED_AT])
@pytest.mark.parametrize("is_continued", [True, False], ids=["continued", "given up"])
def test_killed_release_ends_no_session_in_memory(
    sticky: Rig, sticky_traffic: Traffic, tmp_path: Path, step: str, is_continued: bool
) -> None:
    jar = releases.light(tmp_path / f"{len(step)}.jar")
    with sticky_traffic:
        assert killed_at(sticky, step, jar, STICKY) == step
        converge(sticky, STICKY, *([jar] if is_continued else []))
    assert_nothing_lost(sticky_traffic.totals)
