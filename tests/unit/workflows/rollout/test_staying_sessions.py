"""What the plan does with sessions that can't move, and what it says about them."""

from dataclasses import replace
from unittest.mock import Mock

import pytest

from session_cluster.rollout.goals import goal_of
from session_cluster.rollout.plan.model import Abilities, Plan, Sessions
from session_cluster.rollout.plan.planner import plan_rollout
from session_cluster.rollout.visitor_effects import sessions
from session_cluster.shared.catalog import DRAIN
from tests.advice import command_in, settings_in
from tests.unit.doubles.examples import cluster
from tests.unit.workflows.rollout.test_planner import site_after, with_slots


def site_with(**changes):
    """Return two servers with draining slots, and with `changes` to all slots."""
    site = site_after("sticky", "sticky", servers=2, lingers=True).site()
    return replace(site, servers=[with_slots(server, **changes) for server in site.servers])


def drain(site, **data):
    given = cluster(**data)
    plan = plan_rollout(site, goal_of(Mock(command=DRAIN, cluster=given, settings=given.settings)))
    return plan, "\n".join(sessions(given.settings, DRAIN, site, plan, []))


@pytest.mark.parametrize("count", [3, None])
def test_drain_ends_inaccessible_sessions_only_if_it_may(count):
    site = site_with(sessions=Sessions(count, unsaveable=None), abilities=Abilities())
    plan, text = drain(site)
    assert not (plan.losses or plan.slots("stop") or plan.slots("start"))
    forced, _ = drain(site, **settings_in(" ".join(command_in(text, "drain"))))
    assert len(forced.slots("stop")) == len(forced.losses) == 2


def test_drain_stops_an_inaccessible_jvm_without_sessions():
    plan, _ = drain(site_with(sessions=Sessions(0, unsaveable=None), abilities=Abilities()))
    assert len(plan.slots("stop")) == 2 and not plan.losses


@pytest.mark.parametrize("fate", ["held", "unmoved"])
def test_reason_of_several_servers_is_printed_once(fate):
    site = site_with(sessions=Sessions(1, reason_to_stay="of its tokens"))
    slots = [slot for slot in site.slots if slot.state == "draining"]
    lines = sessions(cluster().settings, DRAIN, site, Plan(**{fate: slots}), [])
    (line,) = (line for line in lines if "of its tokens" in line)
    assert "app1" in line and "app2" in line
