"""A run goes on without the handovers that hosts refuse, unless that would end sessions."""

from unittest.mock import Mock

import pytest

from session_cluster.rollout.problems import Problem, StepError
from session_cluster.rollout.runner import Runner
from session_cluster.rollout.site import Goal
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


def test_host_that_does_not_answer_may_have_begun_the_handover():
    with pytest.raises(StepError):
        steps_of(site_after("sticky"), "sticky", ["app1"], is_refusal=False)
