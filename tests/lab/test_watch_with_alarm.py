"""The watch rolls back faulty releases in both profiles; with light app servers."""

import pytest

from tests.lab import releases
from tests.lab.browsers import browsing
from tests.lab.watching import assert_rolled_back

pytestmark = pytest.mark.light
STICKY = "session_profile=sticky"
PAGES = ["/note", "/compose", "/note", "/note"]


# The next test has a failing page; the sweep has each fault in each profile (test_watch.py).
@pytest.mark.parametrize(
    ("data", "fault"),
    [((), "crash"), ((STICKY,), "share")],
    ids=["clustered-crash", "sticky-share"],
)
def test_faulty_release_is_rolled_back(settled, target, tmp_path, data, fault):
    rig = settled.after_a_deploy(*data)
    faulty = releases.light_with_fault(tmp_path / "faulty.jar", fault)
    assert_rolled_back(rig, target, PAGES, fault, tmp_path, *data, faulty)
    if fault == "crash":
        # The crash must not count against the release that serves again.
        rig.verify_well(*data, only="healthy")


@pytest.mark.in_place
def test_faulty_release_is_rolled_back_in_place(sticky, target, tmp_path):
    before, faulty = sticky.releases(), releases.light_with_fault(tmp_path / "faulty.jar", "page")
    with browsing(target, PAGES) as noted:
        outcome = sticky.deploy(STICKY, faulty, "watch_seconds=120")
    assert outcome.exit_code == 1 and "Rolled back: app1, app2." in outcome.output, outcome.output
    assert (sticky.releases(), noted.sessions_lost) == (before, 0)
