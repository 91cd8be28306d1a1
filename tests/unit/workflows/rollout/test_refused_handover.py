"""A run goes on without the handovers that hosts refuse, unless that would end sessions."""

from dataclasses import replace
from unittest.mock import Mock

import pytest

from roles.agent.steps.slot import HAVE_OPEN_REQUESTS
from session_cluster.rollout.handing_over import hand_over
from session_cluster.rollout.model import Goal, Slot, Step
from session_cluster.rollout.problems import Problem, StepError
from session_cluster.rollout.runner import NO_SLOT_IS_FREE, Runner
from tests.unit.workflows.rollout.model import PORTS
from tests.unit.workflows.rollout.test_planner import site_after

REASON = "the release cannot load the class shop.Cart"


def steps_of(model, store, refusing, is_refusal=True):
    """Return the actions that a run carries out, with their servers."""
    goal = Goal("run", PORTS, dict.fromkeys(model.inventory, ("new", store)), watches=True)
    servers = Mock(is_recovery=False)
    runner, done = Runner(goal, Mock(site=model.site), Mock(), Mock(), servers, Mock()), []

    def carry_out(step):
        done.append(" ".join([step.action, *(slot.server[-1] for slot in step.slots)]))
        return [
            Problem(h, REASON, is_refusal=is_refusal) for h in refusing if step.action == "share"
        ]

    runner._carry_out = carry_out
    runner.carry_out()
    return ", ".join(done)


@pytest.mark.parametrize(
    ("refusing", "end"), [(["app1"], ", route, stop 2"), (["app1", "app2"], "")]
)
def test_release_is_neither_started_twice_nor_left_unwatched(refusing, end, caplog):
    steps = steps_of(site_after("sticky", servers=2), "sticky", refusing)
    assert steps == f"start 1 2, check 1 2, accept 1 2, share 1 2, route, drain 1 2, watch 1 2{end}"
    assert f"app1 (blue) drains instead, because {REASON}." in caplog.text


def test_swap_stops_before_it_ends_sessions_that_the_plan_has_not_counted():
    with pytest.raises(StepError) as error:
        steps_of(site_after("sticky", "sticky", lingers=True), "clustered", ["app1"])
    assert "going on would end them" in error.value.problems[0].reason


def test_restart_that_the_plan_did_not_announce_must_load_all_sessions():
    model = site_after("sticky", "sticky", lingers=True)
    unloadable = Problem("app1", "start", obstacle="")
    servers = Mock(is_recovery=False, act=Mock(return_value=[unloadable]))
    servers.share.return_value = [Problem("app1", REASON, is_refusal=True)]
    goal = Goal("run", PORTS, {"app1": ("new", "sticky")})
    lbs = Mock(**{"load.return_value": []})
    with pytest.raises(StepError) as error:
        Runner(goal, Mock(site=model.site), Mock(), lbs, servers, Mock()).carry_out()
    assert error.value.problems[0].reason == NO_SLOT_IS_FREE
    assert servers.act.call_args.args[::2] == ("start", {"app1 (green)"})


def stopping(problem, is_optional):
    """Return what is left of a stop that a host has declined, and the slots that must stop now."""
    servers = Mock(is_recovery=False, act=Mock(side_effect=[[problem], []]))
    observer, goal = Mock(site=site_after("sticky").site), Goal("run", PORTS)
    runner = Runner(goal, observer, Mock(), Mock(), servers, Mock())
    problems = runner._carry_out(Step("stop", (Slot("app1", "blue"),), is_optional=is_optional))
    return problems, list(map(str, servers.act.call_args.args[1]))


@pytest.mark.parametrize("reason", [REASON, HAVE_OPEN_REQUESTS])
def test_slot_keeps_running_for_its_last_sessions_after_a_release(reason, caplog):
    assert stopping(Problem("app1", reason, is_refusal=True, staying=2), True) == ([], [])
    assert f"app1 (blue) keeps running for 2 of the sessions, because {reason}." in caplog.text


def test_slot_that_is_needed_stops_for_open_requests_but_ends_no_uncounted_session():
    busy = Problem("app1", HAVE_OPEN_REQUESTS, is_refusal=True, staying=2)
    assert stopping(busy, False) == ([], ["app1 (blue)"])
    with pytest.raises(StepError):
        stopping(replace(busy, reason=REASON), False)


@pytest.mark.parametrize(("failure", "last"), [(None, "share"), (REASON, "withdraw")])
def test_one_moved_test_session_decides_for_all_servers(failure, last):
    events = Mock(**{"act.return_value": None, "failed_move.return_value": failure})
    givers = [Slot(server, "blue", revision="old") for server in ("app1", "app2")]
    receivers = {each.server: Slot(each.server, "green", revision="new") for each in givers}
    problems = hand_over(givers, receivers, events, events)
    done = [arguments[0] if name == "act" else name for name, arguments, _ in events.mock_calls]
    assert done == ["begin_move", "offer", "failed_move", last, "offer", last]
    assert [each.reason for each in problems] == ([failure, failure] if failure else [])


def test_host_that_does_not_answer_may_have_begun_the_handover():
    with pytest.raises(StepError):
        steps_of(site_after("sticky"), "sticky", ["app1"], is_refusal=False)
