"""A page that has worked hangs or refuses its visitors, and a watch is interrupted."""

import signal

import pytest

from tests.lab import releases
from tests.lab.browsers import browsing
from tests.lab.interrupting import started_deploy
from tests.lab.rig import wait_until

pytestmark = [pytest.mark.light, pytest.mark.one_server]
PAGES, WATCH = ["/news"], "watch_seconds=60"


@pytest.mark.parametrize(
    ("fault", "patience", "data", "said"),
    [
        ("hang", 4, [WATCH], ["GET /news has worked, and now hangs", " given up)"]),
        ("hang", 99, ["watch_seconds=6", "read_timeout=20"], ["Watching longer", "GET /news: "]),
        ("403", 99, [WATCH], ['removed_pages = ["/news"]', " refused)"]),
        ("302", 99, [WATCH], ["refuses its visitors with 302"]),
    ],
    ids=["visitors give up", "visitors wait", "forbidden", "asks for a login"],
)
def test_release_is_rolled_back(cluster, target, tmp_path, fault, patience, data, said):
    before, faulty = cluster.releases(), releases.light_with_fault(tmp_path / "bad.jar", fault)
    with browsing(target, PAGES, patience, is_strict=True):
        outcome = cluster.deploy(faulty, *data, "smoke_timeout=5", "drain_timeout=5")
    assert all(text in outcome.output for text in said), outcome.output
    assert (outcome.exit_code, cluster.releases()) == (1, before)


def test_interrupted_watch_is_repeated_by_the_next_run(cluster, target, tmp_path):
    before, faulty = cluster.releases(), releases.light_with_fault(tmp_path / "bad.jar", "500")
    with browsing(target, PAGES) as noted:
        wait_until(lambda: noted.requests > 200)
    with started_deploy(cluster, faulty, WATCH, until="Watch the release") as deploy:
        deploy.send(signal.SIGINT)
    assert "its last deploy was interrupted" in cluster.status("--json").output
    with browsing(target, PAGES):
        outcome = cluster.deploy(faulty, WATCH)
    assert (outcome.exit_code, cluster.releases()) == (1, before), outcome.output


def test_page_that_was_removed_on_purpose_passes(cluster, target, tmp_path):
    release = releases.light_with_fault(tmp_path / "removed.jar", "404")
    with browsing(target, PAGES):
        cluster.deploy_well(release, "watch_seconds=10", 'removed_pages=["/ne*"]')
    cluster.deploy_well()
