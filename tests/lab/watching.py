"""Deploy a release that fails after its cutover, while forty visitors use the site."""

import json

from tests.lab.browsers import CUT_OFF, browsing

EXCEPTION = "root cause: java.lang.IllegalStateException: the release is faulty"
SAID = {
    "page": ["GET /compose: ", EXCEPTION],
    "crash": ["has crashed after "],
    "share": ["with the previous release, 0 of", EXCEPTION],
}


def assert_rolled_back(rig, target, pages, fault, folder, *data):
    """Deploy with `data`; check that the release before it serves again, without a restart."""
    before, processes = rig.releases(), rig.started()
    with browsing(target, pages) as noted:
        outcome = rig.deploy(*data, "watch_seconds=120", f"report_folder={folder}")

    assert outcome.exit_code == 1 and "Rolled back: app1, app2." in outcome.output, outcome.output
    assert all(text in outcome.output for text in SAID[fault]), outcome.output
    assert (rig.releases(), rig.started(), noted.sessions_lost) == (before, processes, 0)
    report = json.loads(next(folder.glob("*-deploy.json")).read_text())
    # nginx logs the status that it has sent, even if the rest of the response never comes.
    cut_off = noted.faults.count(CUT_OFF)
    assert report["requests"][0]["failed"] == len(noted.errors) - cut_off, noted.faults
    # The light app has one request at a time, so its crash may cut off that one and no other.
    assert len(noted.errors) > cut_off or (rig.topology.light and fault == "crash")
    assert bool(cut_off) == (fault == "crash")
    assert sum(report["timeline"]["releases"][before["app1"]]["failed"]) == 0
