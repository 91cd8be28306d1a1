"""Visitors notice nothing of deploys and rollbacks.

test_health_checks.py has each kind of bad release with light app servers; the sweep repeats them
here with Spring.
"""

from pathlib import Path

import pytest

from lab.ledger.traffic import Traffic
from session_cluster.verify.target import Target
from tests.lab import releases
from tests.lab.agreement import NO_LOSS
from tests.lab.rig import VISITORS, Rig, Seen
from tests.lab.totals import assert_nothing_lost

STICKY = "session_profile=sticky"
# Ends the turn of a release that never gets ready, and limits the start of the restored one.
READINESS = "readiness_timeout=45"


# test_one_vm.py has this with one server.
@pytest.mark.sweep
@pytest.mark.in_place
def test_restarts_in_place_go_unnoticed_in_sticky(
    sticky: Rig, sticky_traffic: Traffic, tmp_path: Path
) -> None:
    with sticky_traffic:
        outcome = sticky.deploy_well(STICKY, releases.release(tmp_path / "next.jar"))
    assert_nothing_lost(sticky_traffic.totals)
    assert NO_LOSS in outcome.output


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
    assert cluster.deploy_well(*waiting).changed == {}


def test_redis_stalls_of_one_second_cause_no_errors(
    cluster: Rig, target: Target, seen: Seen
) -> None:
    stall = "timeout 1 tail -f /dev/null"
    # With enough visitors, some send a request early in a stall and wait for most of it.
    with Traffic(target, 3 * VISITORS) as traffic:
        for _ in range(3):
            process = "$(systemctl show -p MainPID --value redis-server)"
            cluster.run("redis1", f"kill -STOP {process}; {stall}; kill -CONT {process}")
            traffic.last(2)
    seen("Redis stalls for a second, three times", traffic)
    assert traffic.totals.clean, str(traffic.totals)
    assert max(entry.seconds for entry in traffic.entries) > 0.5
