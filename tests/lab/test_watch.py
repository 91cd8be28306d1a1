"""A release that fails after its cutover is rolled back, with Spring and forty visitors."""

import json

import pytest

from tests.lab import releases
from tests.lab.browsers import CUT_OFF, browsing

PAGES = ["/image", "/compose", "/image/raw", "/image"]
EXCEPTION = "root cause: java.lang.IllegalStateException: the release is faulty"
SAID = {
    "page": ["GET /compose: ", EXCEPTION],
    "crash": ["has crashed after "],
    "share": ["with the previous release, 0 of", EXCEPTION],
}


@pytest.mark.parametrize("fault", SAID)
@pytest.mark.parametrize("profile", ["clustered", "sticky"])
def test_faulty_release_is_rolled_back(settled, target, tmp_path, profile, fault):
    data = (f"session_profile={profile}",)
    rig = settled.after_a_deploy(*data)
    before, processes = rig.releases(), rig.started()
    faulty = releases.with_fault(tmp_path / "faulty.jar", fault)
    with browsing(target, PAGES) as noted:
        outcome = rig.deploy(*data, *faulty, "watch_seconds=120", f"report_folder={tmp_path}")
    assert outcome.exit_code == 1 and "Rolled back: app1, app2." in outcome.output, outcome.output
    assert all(text in outcome.output for text in SAID[fault]), outcome.output
    assert (rig.releases(), rig.started(), noted.sessions_lost) == (before, processes, 0)
    report = json.loads(next(tmp_path.glob("*-deploy.json")).read_text())
    # nginx logs the status that it has sent, even if the rest of the response never comes.
    cut_off = noted.faults.count(CUT_OFF)
    assert report["requests"][0]["failed"] == len(noted.errors) - cut_off > 0, noted.faults
    assert bool(cut_off) == (fault == "crash")
    assert sum(report["timeline"]["releases"][before["app1"]]["failed"]) == 0
    rig.verify_well(*data)


@pytest.mark.in_place
def test_faulty_release_is_rolled_back_in_place(sticky, target, tmp_path):
    before, faulty = sticky.releases(), releases.with_fault(tmp_path / "faulty.jar", "page")
    with browsing(target, PAGES) as noted:
        outcome = sticky.deploy("session_profile=sticky", *faulty, "watch_seconds=120")
    assert outcome.exit_code == 1 and "Rolled back: app1, app2." in outcome.output, outcome.output
    assert (sticky.releases(), noted.sessions_lost) == (before, 0)
