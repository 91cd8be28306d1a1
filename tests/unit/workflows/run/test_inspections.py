"""The rollout reuses the plan's inspection only once, only soon, and only for the same JVMs."""

import pytest
from pyinfra.api.state import StateStage

from roles.agent.queries.inspect_slots import Inspections, SlotInspection
from roles.profile import Profile
from session_cluster.shared.run import hosts as cluster_hosts
from tests.unit.doubles.examples import RUNNING
from tests.unit.doubles.replies import printed
from tests.unit.doubles.role import FRESH_HOST

FACTS = ["blue_needs_inspection yes", *FRESH_HOST.splitlines(), *RUNNING]


def unsaveable(run, profile=Profile.STICKY):
    server = run.cluster.member("app1")
    run.forget(server)
    run.inspect_sessions([server], profile)
    return run.facts(server).slot("active").unsaveable


@pytest.fixture
def planned(hosts, run, monkeypatch):
    """Return a run whose plan has found one unsaveable session, and whose JVM has two now."""
    monkeypatch.setattr(cluster_hosts, "monotonic", lambda: 100)
    hosts.all_facts["app1"] = FACTS
    hosts.answers["inspect_slots"] = printed(Inspections(SlotInspection(unsaveable=1)))
    run.inventory.state.current_stage = StateStage.Prepare
    assert unsaveable(run) == 1
    run.inventory.state.current_stage = StateStage.Execute
    hosts.answers["inspect_slots"] = printed(Inspections(SlotInspection(unsaveable=2)))
    return run


def test_only_the_first_plan_of_the_rollout_reuses_the_inspection(planned):
    assert [unsaveable(planned), unsaveable(planned)] == [1, 2]


def test_old_inspection_is_repeated(planned, monkeypatch):
    monkeypatch.setattr(cluster_hosts, "monotonic", lambda: 104)
    assert unsaveable(planned) == 2


def test_restarted_jvm_is_inspected_again(planned, hosts):
    hosts.all_facts["app1"] = [line.replace("blue_process 7", "blue_process 8") for line in FACTS]
    assert unsaveable(planned) == 2


def test_inspection_for_another_profile_is_repeated(planned):
    assert unsaveable(planned, Profile.CLUSTERED) == 2
