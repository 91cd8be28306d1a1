"""The operator's commands before a rolling restart and after a run."""

from pathlib import Path

import pytest

from tests.lab.following import refusal_of
from tests.lab.rig import APP, Rig

pytestmark = pytest.mark.light

PRINT_VARIABLES = "echo $SESSION_CLUSTER_WORK $SESSION_CLUSTER_OUTCOME $SESSION_CLUSTER_REASON"
PROPERTIES_FILE = f"/etc/{APP}/application.yml"


def test_failed_before_roll_command_stops_deploy_before_any_restart(
    cluster: Rig, tmp_path: Path
) -> None:
    log = tmp_path / "told"
    after_deploy = f"after_deploy={PRINT_VARIABLES} >>{log}"
    cluster.run("app2", f"echo '# by hand' >>{PROPERTIES_FILE}")
    started = cluster.started()
    failed = cluster.deploy(after_deploy, "before_roll=echo no database; exit 3")
    assert failed.exit_code == 1
    assert "    [before_roll] no database" in failed.output
    assert "before_roll (echo no database; exit 3) ended with exit code 3." in failed.output
    assert cluster.started() == started
    assert "by hand" in cluster.run("app2", f"cat {PROPERTIES_FILE}")
    cluster.serves()
    succeeded = cluster.deploy_well(after_deploy, f"before_roll={PRINT_VARIABLES} >>{log}")
    assert "Runs on this machine before the first restart: before_roll (" in succeeded.output
    assert cluster.started()["app1"] == started["app1"]
    assert cluster.started()["app2"] != started["app2"]
    assert cluster.deploy_well(after_deploy, "before_roll=exit 1").changes == 0
    assert log.read_text().splitlines() == [
        "deploy failed lb1: Run before_roll on this machine",
        "deploy pending",
        "deploy succeeded",
    ]


def test_refusal_by_a_deployed_host_gets_a_report_and_the_hook(cluster, tmp_path):
    log = tmp_path / "told"
    data = (f"after_deploy={PRINT_VARIABLES} >>{log}", f"report_folder={tmp_path}")
    assert "would end those" in refusal_of(cluster, *data, "session_namespace=other")
    assert log.read_text().startswith("deploy failed")
    (report,) = tmp_path.glob("*.json")
    assert "Check that each host can take its role" in report.read_text()
