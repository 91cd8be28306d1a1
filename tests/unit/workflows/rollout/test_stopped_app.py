"""A run finds the only server's sessions on disk, after a manual stop or a reboot."""

from dataclasses import replace

import pytest

from roles.profile import Profile
from session_cluster.rollout.observing import slot_of
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.model import Goal
from session_cluster.rollout.plan.planner import plan_rollout
from session_cluster.shared.reports.evidence import losses_in_jvms
from session_cluster.shared.run.record import Unknown
from tests.unit.roles.agent.test_resuming import Server
from tests.unit.workflows.rollout.test_planner import site_after
from tests.unit.workflows.rollout.test_unallowed_losses import PORTS, refusal


@pytest.fixture
def server():
    server = Server()
    server.stop_by_hand()
    return server


@pytest.mark.parametrize("is_crashing", [False, True])
def test_release_restarts_in_place_and_a_swap_is_refused(server, is_crashing):
    facts, site = server.facts(), site_after("sticky")
    stopped = replace(slot_of("app1", facts, facts.slot("active"), "r1", 0), runs=is_crashing)
    (found,) = site.site().servers
    observed = {"servers": (replace(found, slots=(stopped, found.slots[1])),)}
    assert not refusal(site, "sticky", found=observed)
    goal = Goal("run", PORTS, revisions={"app1": ("new", Profile.STICKY)})
    planned = plan_rollout(replace(site.site(), **observed), goal)
    assert [slot.name for slot in planned.slots(Action.START)] == ["blue"]
    assert is_crashing or "wait on disk" in refusal(site, "clustered", found=observed)


def test_last_line_counts_no_loss_after_a_restart_in_place(server):
    before = server.facts()
    server.release("blue", "new")
    assert list(losses_in_jvms("app1", before, server.facts(), is_swapping=False)) == [0]


def test_last_line_never_takes_abandoned_sessions_for_none(server):
    before = server.facts()
    server.release("green", "new")
    assert server.do("stop", "blue")
    losses = losses_in_jvms("app1", before, server.facts(), is_swapping=False)
    assert Unknown("app1 (blue) has not loaded its saved sessions") in losses
