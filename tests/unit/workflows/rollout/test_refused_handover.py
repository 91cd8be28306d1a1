"""A run goes on without the handovers that hosts refuse, unless that would end sessions."""

from dataclasses import replace
from unittest.mock import Mock

import pytest

from roles.agent.slots.reasons import Code
from roles.agent.steps.slot import HAVE_OPEN_REQUESTS, Actions
from roles.profile import Profile
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.model import (
    BrokenCopyError,
    Goal,
    Method,
    Plan,
    Problem,
    Server,
    Site,
    Slot,
    Step,
    StepError,
)
from tests.unit.doubles.mocked_rollout import rollout_for
from tests.unit.workflows.rollout.model import PORTS
from tests.unit.workflows.rollout.test_planner import site_after

REASON = "the release cannot load the class shop.Cart"


def steps_of(model, store, refusing, is_refusal=True):
    """Return the actions that a run carries out, with their servers."""
    goal = Goal(
        "run",
        PORTS,
        revisions=dict.fromkeys(model.inventory, ("new", Profile(store))),
        watches=True,
    )
    rollout, done = rollout_for(goal, model.site), []

    def take(step):
        done.append(" ".join([step.action, *(slot.server[-1] for slot in step.slots)]))
        return [
            Problem(h, REASON, is_refusal=is_refusal)
            for h in refusing
            if step.action is Action.HAND_OVER
        ]

    rollout._take = take
    rollout.execute()
    return ", ".join(done)


@pytest.mark.parametrize(
    ("refusing", "end"), [(["app1"], ", route, stop 2"), (["app1", "app2"], "")]
)
def test_release_is_neither_started_twice_nor_left_unwatched(refusing, end, caplog):
    steps = steps_of(site_after("sticky", servers=2), "sticky", refusing)
    begun = "start 1 2, check 1 2, accept 1 2, hand_over 1 2, route, drain 1 2, watch 1 2"
    assert steps == begun + end
    assert f"app1 (blue) drains instead, because {REASON}." in caplog.text


def test_swap_stops_before_it_ends_sessions_that_the_plan_has_not_counted():
    with pytest.raises(StepError) as error:
        steps_of(site_after("sticky", "sticky", lingers=True), "clustered", ["app1"])
    assert "going on would end them" in error.value.problems[0].reason


def test_restart_that_the_plan_did_not_announce_must_load_all_sessions():
    model = site_after("sticky", "sticky", lingers=True)
    problems = {
        Actions.offer: Problem("app1", REASON, is_refusal=True),
        Actions.start: Problem("app1", "start", retry_with=Method.BLUE_GREEN),
    }
    rollout = rollout_for(
        Goal("run", PORTS, revisions={"app1": ("new", Profile.STICKY)}), model.site
    )
    rollout.slots.act.side_effect = lambda action, *_, **__: problems.get(action)
    with pytest.raises(StepError) as error:
        rollout.execute()
    assert "the other slot is still draining" in error.value.problems[0].reason
    (action, slot), named = rollout.slots.act.call_args
    assert (action, slot.key, named) == (
        Actions.start,
        "app1 (green)",
        {"must_keep_sessions": True},
    )


def stopping(problem, is_optional):
    """Return what is left of a stop that a host has declined, and the slots that must stop now."""
    rollout = rollout_for(Goal("run", PORTS), site_after("sticky").site)
    rollout.slots.act.side_effect = [problem, None]
    problems = rollout.runner.take(
        Step(Action.STOP, (Slot("app1", "blue"),), is_optional=is_optional)
    )
    return problems, [call.args[1].key for call in rollout.slots.act.call_args_list[1:]]


@pytest.mark.parametrize("reason", [REASON, HAVE_OPEN_REQUESTS])
def test_slot_keeps_running_for_its_last_sessions_after_a_release(reason, caplog):
    assert stopping(Problem("app1", reason, is_refusal=True, staying=2), True) == ([], [])
    assert f"app1 (blue) keeps running for 2 of the sessions, because {reason}." in caplog.text


def test_slot_that_is_needed_stops_for_open_requests_but_ends_no_uncounted_session():
    busy = Problem("app1", HAVE_OPEN_REQUESTS, is_refusal=True, staying=2, code=Code.OPEN_REQUESTS)
    assert stopping(busy, False) == ([], ["app1 (blue)"])
    with pytest.raises(StepError):
        stopping(replace(busy, code=Code.OTHER), False)


@pytest.mark.parametrize(("failure", "last"), [(None, "share"), (REASON, "withdraw")])
def test_one_moved_test_session_decides_for_all_servers(failure, last):
    def try_handover(giver, receiver, offer):
        offer()
        if failure:
            raise BrokenCopyError(failure)

    events = Mock(**{"act.return_value": None, "try_handover.side_effect": try_handover})
    names = ("app1", "app2")
    givers = tuple(Slot(name, "blue", state="draining", revision="old") for name in names)
    servers = tuple(
        Server(name, name, slots=(Slot(name, "green", state="active", revision="new"),))
        for name in names
    )
    rollout = rollout_for(Goal("run", PORTS), site_after("sticky").site, events, slots=events)
    rollout.current.site = Site(servers, (), 0)
    rollout.current.plan = Plan([Step(Action.HAND_OVER, givers)])
    problems = rollout.runner.take(rollout.plan.steps[0])
    done = [given[0].__name__ if name == "act" else name for name, given, _ in events.mock_calls]
    assert done == ["try_handover", "offer", last, "offer", last]
    assert [each.reason for each in problems] == ([failure, failure] if failure else [])


def test_host_that_does_not_answer_may_have_begun_the_handover():
    with pytest.raises(StepError):
        steps_of(site_after("sticky"), "sticky", ["app1"], is_refusal=False)
