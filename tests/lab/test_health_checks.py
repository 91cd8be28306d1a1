"""Health checks that fail, and restarts in place, with light app servers."""

import re
import time
from functools import partial
from pathlib import Path

import pytest

from lab.commands import Outcome
from lab.ledger.totals import Totals
from lab.ledger.traffic import Traffic
from session_cluster.verify.target import Target
from tests.lab import releases
from tests.lab.agreement import NO_LOSS
from tests.lab.rig import VISITORS, Rig, Seen
from tests.lab.totals import assert_nothing_lost

pytestmark = pytest.mark.light
IN_PLACE = pytest.mark.in_place
STICKY = "session_profile=sticky"
IMPATIENT = ("smoke_timeout=2", "session_gate_timeout=2")
# Visitors notice a lost session only with their next request, after the current download.
NEXT_REQUEST_SECONDS = 11
# By the health check that stops it.
BAD = {
    "start": lambda file: "app_java_opts=-XX:NoSuchOption",
    "readiness": partial(releases.light_with_fault, fault="unready"),
    "smoke": releases.light_that_answers_500,
    "sessions": partial(releases.light_with_fault, fault="cookie"),
}


def announced_sessions(outcome: Outcome) -> int:
    """Return how many sessions in memory the deploy announced as lost."""
    return sum(map(int, re.findall(r"(\d+) on app\d", outcome.output)))


def assert_interrupted_at_most_twice(totals: Totals) -> None:
    assert (totals.failed, totals.wrong) == (0, 0), str(totals)
    assert totals.most_interruptions <= 2, str(totals)


# test_unnoticed.py and test_slots.py have `start` and `smoke` next to the running release.
@pytest.mark.parametrize(
    ("check", "failed_on"),
    [
        ("readiness", "app1 and app2"),
        pytest.param("sessions", "app1 and app2", marks=pytest.mark.sweep),
        pytest.param("start", "app1", marks=IN_PLACE),
        pytest.param("sessions", "app1", marks=IN_PLACE),
        pytest.param("readiness", "app1", marks=[IN_PLACE, pytest.mark.sweep]),
        pytest.param("smoke", "app1", marks=[IN_PLACE, pytest.mark.sweep]),
    ],
)
def test_visitors_never_meet_a_bad_release(
    cluster: Rig, traffic: Traffic, tmp_path: Path, check: str, failed_on: str
) -> None:
    before, started = cluster.releases(), cluster.started()
    with traffic:
        outcome = cluster.deploy(BAD[check](tmp_path / "bad.jar"), *IMPATIENT)
    assert outcome.exit_code == 1
    assert f"The release failed on {failed_on}." in outcome.output
    assert f"health check failed: {check}: " in outcome.output, outcome.output
    assert ("root cause: Unrecognized VM option" in outcome.output) == (check == "start")
    assert "Active releases: " in outcome.output
    assert_nothing_lost(traffic.totals)
    assert cluster.releases() == before
    restarted = {name for name, process in cluster.started().items() if process != started[name]}
    assert restarted == ({"app1"} if failed_on == "app1" else set())
    assert cluster.deploy_well().changed == {}


@pytest.mark.in_place
def test_restarts_in_place_go_unnoticed_in_clustered(
    cluster: Rig, traffic: Traffic, tmp_path: Path
) -> None:
    with traffic:
        outcome = cluster.deploy_well(releases.light(tmp_path / "next.jar"))
    assert_nothing_lost(traffic.totals)
    assert "in place on app1" in outcome.output
    assert NO_LOSS in outcome.output


@pytest.mark.in_place
@pytest.mark.sweep
def test_switches_of_the_profile_interrupt_visitors_at_most_twice_if_servers_restart_in_place(
    cluster: Rig, target: Target, seen: Seen
) -> None:
    # The traffic's times count from its own start, before its visitors have their sessions.
    began = time.monotonic()
    with Traffic(target, VISITORS) as traffic:
        to_sticky = cluster.deploy_well(STICKY)
        ended = time.monotonic() - began
        traffic.last(NEXT_REQUEST_SECONDS + 2)
    seen("profile changed to sticky, in place", traffic)
    assert_interrupted_at_most_twice(traffic.totals)
    last = traffic.totals.interrupted_at or 0
    assert last <= ended + NEXT_REQUEST_SECONDS, str(traffic.totals)
    assert re.search(r"Sessions that end: \d+ in Redis", to_sticky.output)
    with Traffic(target, VISITORS) as traffic:
        to_clustered = cluster.deploy_well()
    seen("profile changed to clustered, in place", traffic)
    assert_interrupted_at_most_twice(traffic.totals)
    assert announced_sessions(to_clustered) >= VISITORS, to_clustered.output
