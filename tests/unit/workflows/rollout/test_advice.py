"""A rollout that is refused for the sake of sessions succeeds once its advice is followed."""

from dataclasses import replace
from unittest.mock import Mock

import pytest

from roles.agent.steps.slot import Actions
from roles.app.revisions import require_running_revision
from roles.profile import Profile
from session_cluster.rollout.goals import goal_of
from session_cluster.rollout.observing import Observer
from session_cluster.rollout.plan.model import Goal, Method, Problem, RedisFitness, Slot, StepError
from session_cluster.rollout.plan.planner import plan_rollout
from session_cluster.rollout.slots import SlotController
from session_cluster.shared.catalog import DRAIN
from tests.advice import command_in, settings_in
from tests.phrases import NEW_VISITORS_WOULD_FAIL
from tests.unit.doubles.examples import RUNNING, cluster
from tests.unit.doubles.mocked_rollout import rollout_for
from tests.unit.doubles.role import FRESH_HOST
from tests.unit.workflows.rollout.model import PORTS
from tests.unit.workflows.rollout.test_planner import plan, site_after, with_slots
from tests.unit.workflows.rollout.test_swap_into_redis import jvms


def advised_settings(refusal, command, **configured):
    arguments = command_in(refusal, command, INVENTORY="production.py")
    return configured | settings_in(" ".join(arguments))


def refusal_of_runner(site, profile, problems=None):
    """Return why a run stops whose JVMs can't load the sessions of the others."""
    problems = problems or {
        Actions.offer: Problem("app1", "a class has changed", is_refusal=True),
        Actions.start: Problem("app1", "start", retry_with=Method.BLUE_GREEN),
    }
    rollout = rollout_for(
        Goal("run", PORTS, revisions={"app1": ("new", Profile(profile))}), site.site
    )
    rollout.slots.act.side_effect = lambda action, *_, **__: problems.get(action)
    with pytest.raises(StepError) as error:
        rollout.execute()
    return error.value.problems[0].reason


@pytest.mark.parametrize("waits", [True, False], ids=["wait", "drain"])
@pytest.mark.parametrize(
    ("profile", "problem"), [("clustered", "would end them"), ("sticky", "is still draining")]
)
def test_run_succeeds_once_the_draining_slot_has_stopped(profile, problem, waits):
    site = site_after("sticky", lingers=True)
    (old_jvm,), draining = jvms(site), set(site.visitors)
    site.deploy("sticky", loads_sessions=False)
    site.arrive()
    site.lingers, others = False, site.visitors.keys() - draining
    refusal = refusal_of_runner(site, profile)
    assert problem in refusal and "Wait until" in refusal
    if waits:
        site.expire_sessions(old_jvm)
        site.wait(600)
    else:
        advised = cluster(**advised_settings(refusal, "drain", session_profile=profile))
        require_running_revision(site.facts, advised.settings.session_profile)
        run = Mock(command=DRAIN, cluster=advised, settings=advised.settings)
        assert site.run(draining=goal_of(run).draining)
    assert len(jvms(site)) == 1
    assert site.deploy(profile) == site.history[-1][0]
    assert others and site.visitors.keys() == others


def test_swap_succeeds_once_the_fix_is_released():
    site = site_after("sticky")
    site.arrive(is_saveable=False)
    (old_jvm,), refusal = jvms(site), plan(site, "clustered").refusal
    site.deploy(advised_settings(refusal, "deploy")["session_profile"])
    site.arrive()
    assert len(site.visitors) == 3 and "wait until the draining slots have stopped" in refusal
    site.expire_sessions(old_jvm)
    site.wait(600)
    visitors = set(site.visitors)
    site.deploy("clustered")
    assert visitors and visitors <= site.in_redis


def test_sessions_that_cannot_move_end_in_place_only_on_request():
    site = site_after(obstacle="files")
    site.deploy("sticky", shares_an_object=True)
    site.arrive()
    advised = cluster(**settings_in(plan(site, "clustered").refusal, after="add `"))
    assert site.run(("new", "clustered"), hands_over=advised.settings.handover)
    assert not site.visitors and not site.in_redis


def test_sessions_that_the_new_release_cannot_load_drain():
    site = site_after("sticky")
    site.arrive()
    problems = {Actions.try_move: Problem("app1", "a class has changed", is_refusal=True)}
    visitors, refusal = set(site.visitors), refusal_of_runner(site, "clustered", problems)
    assert "a class has changed" in refusal
    advised = cluster(**settings_in(refusal, after="add `"))
    assert site.run(("new", "clustered"), hands_over=advised.settings.handover)
    assert visitors and site.visitors.keys() == visitors and not site.in_redis


def test_fault_of_the_apps_serializer_gets_no_advice_to_leave_the_sessions():
    fault = Problem("app1", "its serializer fails", is_refusal=True, breaks_new_visitors=True)
    refusal = refusal_of_runner(site_after("sticky"), "clustered", {Actions.try_move: fault})
    assert NEW_VISITORS_WOULD_FAIL in refusal and "its serializer fails" in refusal
    assert "handover" not in refusal


def test_higher_memory_limit_counts_before_redis_has_it(hosts):
    found = site_after("sticky").site()
    (server,) = found.servers
    server = with_slots(server, redis_fitness=RedisFitness(kilobytes=300_000))
    lines = ["redis_memory_mb 200", "redis_used_bytes 5000000", f"redis_limit_bytes {200 << 20}"]
    hosts.all_facts["redis1"] = [*FRESH_HOST.splitlines(), *lines]

    def refusal(percent):
        room = Observer(hosts.run(redis_memory_percent=percent)).site().redis_room_kb
        site = replace(found, servers=(server,), redis_room_kb=room)
        return plan_rollout(
            site, Goal("run", PORTS, revisions={"app1": ("new", Profile.CLUSTERED)})
        ).refusal

    assert "Raise redis_memory_percent" in refusal(10)
    assert refusal(15) and not refusal(20)


@pytest.mark.parametrize(("old_host", "is_adapted"), [("192.0.2.21", True), ("192.0.2.99", False)])
def test_failed_sticky_deploy_restores_a_revision_with_its_own_redis(hosts, old_host, is_adapted):
    kept = f"session_store_of 0ld.1 spring:session plain {old_host}:6379"
    hosts.all_facts["app1"] = [*FRESH_HOST.splitlines(), *RUNNING, kept]
    run = hosts.run(session_profile="sticky", redis_key_prefixes=["cache:"])
    SlotController(run, is_recovery=True).act(
        Actions.start, Slot("app1", "blue", state="active", revision="0ld.1")
    )
    order = hosts.given["slot"]
    assert bool(order["redis_place"]) == bool(order["redis_password"]) == is_adapted
