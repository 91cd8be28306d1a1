"""Visitors wait for a restart only if the plan has said that they may."""

from unittest.mock import Mock

import pytest

from roles.profile import Profile
from session_cluster.rollout.plan.model import Goal, Method, Problem, StepError, listed
from session_cluster.rollout.plan.planner import plan_rollout
from session_cluster.rollout.possible_waits import possible_waits
from tests.unit.doubles.mocked_rollout import rollout_for
from tests.unit.workflows.rollout.model import PORTS, Model

FIRST_TIME = {"may_fall_back": True}


def site_with(profile, servers=1, **objections):
    site = Model({f"app{number + 1}": objections for number in range(servers)})
    site.deploy(profile)
    site.arrive()
    return site


def goal_for(site, profile, **options):
    revisions = dict.fromkeys(site.inventory, ("new", Profile(profile)))
    return Goal("run", PORTS, revisions=revisions, watches=True, **options)


def waits(model, profile, **options):
    site, goal = model.site(), goal_for(model, profile, **options)
    found = possible_waits(site, goal, plan_rollout(site, goal))
    return {each.condition: listed(each.slots) for each in found}


@pytest.mark.parametrize("new", ["sticky", "clustered"])
@pytest.mark.parametrize("old", ["sticky", "clustered"])
def test_ordinary_release_or_swap_names_no_wait(old, new):
    assert waits(site_with(old), new) == {}


def test_release_names_the_wait_if_a_draining_slot_may_refuse_to_leave():
    site = site_with("sticky")
    site.run(("r2", "sticky"), hands_over=False)
    site.arrive()
    assert waits(site, "sticky") == {"the sessions on app1 (blue) can't move": "app1 (green)"}


@pytest.mark.parametrize(
    ("profile", "servers", "waiting"),
    [("sticky", 1, ["app1 (blue)"]), ("clustered", 1, ["app1 (blue)"]), ("clustered", 2, [])],
)
def test_first_second_jvm_may_fall_back_to_a_restart_in_place(profile, servers, waiting):
    assert list(waits(site_with(profile, servers, **FIRST_TIME), profile).values()) == waiting


def test_compatible_migration_may_turn_out_to_be_breaking():
    found = waits(site_with("clustered"), "clustered", migrates="compatible")
    assert found == {"the running release fails after the migration": "app1 (blue)"}


def test_rollback_without_a_handover_restarts_the_new_jvm():
    found = waits(site_with("sticky"), "sticky", hands_over=False)
    assert found == {"the run has to roll back": "app1 (green)"}


@pytest.mark.parametrize("is_announced", [True, False])
def test_run_stops_rather_than_make_visitors_wait_unannounced(is_announced):
    model = site_with("sticky", may_fall_back=is_announced)
    observer = Mock(site=model.site)
    observer.learn = lambda found: model.objections.update(app1={"obstacle": found["app1"]}) or True
    rollout, started = rollout_for(goal_for(model, "sticky"), None, observer=observer), []
    conflict = Problem(
        "app1", "port in use", retry_with=Method.IN_PLACE, obstacle="it can't run twice"
    )

    def take(step):
        started.extend(slot.name for slot in step.slots if step.action == "start")
        return [conflict] if step.action == "start" and started == ["green"] else []

    rollout._take = take
    if is_announced:
        rollout.execute()
    else:
        with pytest.raises(StepError) as stopped:
            rollout.execute()
        assert "requests for app1 (blue) would have to wait" in stopped.value.problems[0].reason
    assert started == (["green", "blue"] if is_announced else ["green"])


def test_host_remembers_whether_its_last_second_jvm_has_started():
    site = site_with("sticky")
    host = site.hosts["app1"]
    assert not host.facts().runs_side_by_side
    site.deploy("sticky")
    assert host.facts().runs_side_by_side
    host.kernel.free_mb = 1
    site.deploy("sticky", ["app1"])
    assert not host.facts().runs_side_by_side
