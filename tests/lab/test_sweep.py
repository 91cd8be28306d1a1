"""Deploys are killed at every step: the site stays available, and the next deploy completes them.

`make test-all` covers a health check and a switch; `make sweep` covers all steps of a rolling
deploy and of both switches of the session profile, with the verification after one of them.
"""

from itertools import count
from pathlib import Path

import pytest

from lab.ledger.traffic import Traffic
from session_cluster.verify.target import Target
from tests.lab import releases
from tests.lab.interrupting import converge, killed_at
from tests.lab.rig import VISITORS, Rig, Seen
from tests.lab.test_slots import each_server_has_one_instance

pytestmark = pytest.mark.light
CLUSTERED, STICKY = "session_profile=clustered", "session_profile=sticky"
SECOND_TURN = "Check that the others respond: app1"


@pytest.mark.in_place
def test_profile_switch_continues_after_kill(cluster: Rig, target: Target, seen: Seen) -> None:
    for profile in (STICKY, CLUSTERED):
        with Traffic(target, VISITORS) as traffic:
            assert killed_at(cluster, SECOND_TURN, profile)
            converge(cluster, profile)
        seen(f"{profile} killed at {SECOND_TURN}", traffic)
        totals = traffic.totals
        assert (totals.failed, totals.wrong) == (0, 0), f"{profile}: {totals}"
        cluster.verify_well(profile, only="sessions")


@pytest.mark.in_place
def test_deploy_killed_during_health_check_goes_unnoticed(
    cluster: Rig, target: Target, tmp_path: Path, seen: Seen
) -> None:
    before = cluster.releases()["app1"]
    # The page answers 500, so the health check of the server repeats until smoke_timeout.
    data = (releases.light_that_answers_500(tmp_path / "on-trial.jar"), "smoke_timeout=120")
    with Traffic(target, VISITORS) as traffic:
        assert killed_at(cluster, "Run the health checks", *data)
        traffic.last(2)
        converge(cluster)
    seen("killed while visitors try app1", traffic)
    assert traffic.totals.clean, str(traffic.totals)
    assert cluster.releases() == dict.fromkeys(("app1", "app2"), before)


@pytest.mark.sweep
def test_rolling_deploy_continues_after_kill_at_any_step(
    cluster: Rig, target: Target, tmp_path: Path, seen: Seen
) -> None:
    for step in count(1):
        jar = releases.light(tmp_path / f"release{step}.jar")
        with Traffic(target, VISITORS) as traffic:
            name = killed_at(cluster, step, jar)
            converge(cluster, jar)
        seen(f"rolling deploy killed at {step} {name}", traffic)
        assert traffic.totals.clean, f"{step} {name}: {traffic.totals}"
        assert each_server_has_one_instance(cluster), f"{step} {name}: one is left behind"
        if name is None:
            return


@pytest.mark.sweep
def test_profile_switches_continue_after_kill_at_any_step(
    cluster: Rig, target: Target, seen: Seen
) -> None:
    for step in count(1):
        names = []
        for profile in (STICKY, CLUSTERED):
            with Traffic(target, VISITORS) as traffic:
                names.append(killed_at(cluster, step, profile))
                converge(cluster, profile)
            totals = traffic.totals
            seen(f"{profile} killed at {step} {names[-1]}", traffic)
            assert totals.clean, f"{profile} {step}: {totals}"
        if names == [None, None]:
            return
