"""Visitors notice nothing of deploys and rollbacks.

`make test-all` runs the cases that no other test covers. The others are in the sweep: test_https.py
covers them over HTTPS, and the tests of third-party apps over HTTP.
"""

import re
import time
from pathlib import Path

import pytest

from lab.commands import Outcome
from lab.ledger.kinds import HUGE, SLOW
from lab.ledger.totals import Totals
from lab.ledger.traffic import VISITORS, Traffic
from session_cluster.verify.target import Target
from tests.lab import releases
from tests.lab.rig import Rig, Seen

STICKY = "session_profile=sticky"
# Ends the turn of a release that never gets ready, and limits the start of the restored one.
READINESS = "readiness_timeout=45"
# Visitors notice a lost session only with their next request, after the current download.
NEXT_REQUEST_SECONDS = 6 + HUGE[-1] / SLOW


def assert_nothing_lost(totals: Totals) -> None:
    assert totals.clean, str(totals)
    assert totals.requests > 100


def announced_sessions(outcome: Outcome) -> int:
    """Return how many sessions in memory the deploy announced as lost."""
    return sum(map(int, re.findall(r"(\d+) on app\d", outcome.output)))


def assert_interrupted_at_most_twice(totals: Totals) -> None:
    assert (totals.failed, totals.wrong) == (0, 0), str(totals)
    assert totals.most_interruptions <= 2, str(totals)


@pytest.mark.sweep
@pytest.mark.in_place
def test_restarts_in_place_go_unnoticed_in_clustered(
    cluster: Rig, traffic: Traffic, tmp_path: Path
) -> None:
    with traffic:
        outcome = cluster.deploy_well(releases.release(tmp_path / "next.jar"))
    assert_nothing_lost(traffic.totals)
    assert "in place." in outcome.output
    assert "0 sessions lost." in outcome.output


@pytest.mark.sweep
def test_rollback_goes_unnoticed_in_clustered(
    cluster: Rig, traffic: Traffic, tmp_path: Path
) -> None:
    before = cluster.releases()
    cluster.deploy_well(releases.release(tmp_path / "next.jar"))
    after = cluster.releases()
    assert after != before
    with traffic:
        cluster.deploy_well(script="rollback.py")
    assert_nothing_lost(traffic.totals)
    assert cluster.releases() == before
    # Another rollback skips the release that was rolled back, unless its name is given.
    again = cluster.deploy(script="rollback.py", flags=["--dry"])
    assert f" to {after['app1']}" not in again.output
    named = [f"release={after['app1']}"]
    planned = cluster.deploy_well(*named, script="rollback.py", flags=["--dry"])
    assert f" to {after['app1']}." in planned.output


@pytest.mark.in_place
def test_restarts_in_place_go_unnoticed_in_sticky(
    sticky: Rig, sticky_traffic: Traffic, tmp_path: Path
) -> None:
    with sticky_traffic:
        outcome = sticky.deploy_well(STICKY, releases.release(tmp_path / "next.jar"))
    assert_nothing_lost(sticky_traffic.totals)
    assert "0 sessions lost." in outcome.output


BAD = [
    (releases.that_does_not_start, "start: "),
    (releases.that_answers_500, "smoke: "),
    (releases.that_never_gets_ready, "readiness: "),
    (releases.that_cannot_read_sessions, "sessions: "),
]


@pytest.mark.parametrize(
    ("bad", "gate"),
    [pytest.param(*BAD[0], marks=pytest.mark.core)]
    + [pytest.param(*each, marks=pytest.mark.sweep) for each in BAD[1:]],
)
def test_visitors_never_meet_a_bad_release(
    cluster: Rig, traffic: Traffic, tmp_path: Path, bad: releases.Maker, gate: str
) -> None:
    before, started = cluster.releases(), cluster.started()
    waiting = [READINESS] if bad is releases.that_never_gets_ready else []
    with traffic:
        outcome = cluster.deploy(bad(tmp_path / "bad.jar"), *waiting)
    assert outcome.exit_code == 1
    assert "The release failed on app1 and app2." in outcome.output
    assert f"health check failed: {gate}" in outcome.output
    assert_nothing_lost(traffic.totals)
    assert (cluster.releases(), cluster.started()) == (before, started)
    assert cluster.deploy_well().changed == {}


@pytest.mark.in_place
@pytest.mark.parametrize(
    ("bad", "gate"), [BAD[0], *(pytest.param(*each, marks=pytest.mark.sweep) for each in BAD[1:])]
)
def test_bad_release_is_rolled_back_unnoticed(
    cluster: Rig, traffic: Traffic, tmp_path: Path, bad: releases.Maker, gate: str
) -> None:
    before, started = cluster.releases(), cluster.started()
    waiting = [READINESS] if bad is releases.that_never_gets_ready else []
    with traffic:
        outcome = cluster.deploy(bad(tmp_path / "bad.jar"), *waiting)
    assert outcome.exit_code == 1
    assert "The release failed on app1." in outcome.output
    assert f"health check failed: {gate}" in outcome.output
    assert "Active releases: " in outcome.output
    assert_nothing_lost(traffic.totals)
    assert cluster.releases() == before
    assert cluster.started()["app2"] == started["app2"]
    assert cluster.deploy_well().changed == {}


@pytest.mark.in_place
def test_switches_of_the_profile_interrupt_visitors_at_most_twice_if_servers_restart_in_place(
    cluster: Rig, target: Target, seen: Seen
) -> None:
    with Traffic(target) as traffic:
        began = time.monotonic()
        to_sticky = cluster.deploy_well(STICKY)
        ended = time.monotonic() - began
        traffic.last(NEXT_REQUEST_SECONDS + 2)
    seen("profile changed to sticky, in place", traffic)
    assert_interrupted_at_most_twice(traffic.totals)
    last = traffic.totals.interrupted_at or 0
    assert last <= ended + NEXT_REQUEST_SECONDS, str(traffic.totals)
    assert re.search(r"Sessions that end: \d+ in Redis", to_sticky.output)
    with Traffic(target) as traffic:
        to_clustered = cluster.deploy_well()
    seen("profile changed to clustered, in place", traffic)
    assert_interrupted_at_most_twice(traffic.totals)
    assert announced_sessions(to_clustered) >= VISITORS, to_clustered.output


def test_redis_stalls_of_one_second_cause_no_errors(
    cluster: Rig, target: Target, seen: Seen
) -> None:
    stall = "timeout 1 tail -f /dev/null"
    # With enough visitors, some send a request early in a stall and wait for most of it.
    with Traffic(target) as traffic:
        for _ in range(3):
            process = "$(systemctl show -p MainPID --value redis-server)"
            cluster.run("redis1", f"kill -STOP {process}; {stall}; kill -CONT {process}")
            traffic.last(2)
    seen("Redis stalls for a second, three times", traffic)
    assert traffic.totals.clean, str(traffic.totals)
    assert max(entry.seconds for entry in traffic.entries) > 0.5
