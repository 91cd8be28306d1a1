"""Servers leave and return, revisions are pruned, and browsers keep their old cookies."""

from dataclasses import replace
from unittest.mock import Mock

import pytest

from roles.profile import Profile
from session_cluster.rollout.plan.id_prefixes import ALL_PREFIXES
from session_cluster.rollout.plan.model import Goal, Place, Where
from session_cluster.rollout.plan.planner import plan_rollout
from session_cluster.rollout.progress import Progress
from session_cluster.rollout.visitor_effects import NO_OTHERS_END, sessions
from session_cluster.shared.catalog import DEPLOY
from session_cluster.shared.run.record import RunRecord
from tests.unit.workflows.rollout.model import KEEP_RELEASES, LINGER, PORTS, SITE_SETTINGS, Model

HOSTS = pytest.mark.parametrize("host", [{}, {"obstacle": "memory"}], ids=["two JVMs", "in place"])
ABSENCES = pytest.mark.parametrize("is_skipped", [False, True], ids=["removed", "skipped"])


def deploy_in_turn(site, *profiles):
    for profile in profiles:
        site.deploy(profile)
        for _ in range(4):
            site.arrive()


def site_after(host, *profiles):
    site = Model({"app1": host, "app2": host})
    deploy_in_turn(site, *profiles)
    return site


def assert_everybody_stays(site, *profiles):
    visitors = set(site.visitors)
    deploy_in_turn(site, *profiles)
    assert visitors and visitors <= site.visitors.keys()


@HOSTS
@ABSENCES
@pytest.mark.parametrize("meanwhile", [["clustered", "sticky"], ["clustered"]], ids=" ".join)
def test_returning_server_takes_nobodys_visitors(host, is_skipped, meanwhile):
    site = site_after(host, "clustered", "sticky")
    site.remove_server("app1", is_skipped)
    deploy_in_turn(site, *meanwhile)
    site.wait(LINGER + 60)
    site.log_in_again()
    site.return_server("app1")
    assert_everybody_stays(site, meanwhile[-1], "sticky", "clustered", "sticky")


@HOSTS
def test_old_cookie_is_deleted_after_its_revision_has_been_pruned(host):
    site = site_after(host, "clustered", *["sticky"] * (KEEP_RELEASES + 1))
    site.expire_all_sessions()
    site.log_in_again()
    assert_everybody_stays(site, "clustered", "sticky")


@ABSENCES
def test_last_line_admits_the_loss_on_an_absent_server(is_skipped):
    site = site_after({}, "clustered", "sticky")
    visitors = set(site.visitors)
    site.remove_server("app1", is_skipped)
    # The model checks the last line of each run.
    site.deploy("clustered")
    assert visitors - site.visitors.keys()


def test_deploy_repairs_contradicting_routes_and_admits_the_loss():
    site = site_after({}, "clustered", "sticky")
    first, second = site.lbs[0].backends
    contradicting = (first, replace(second, prefixes=ALL_PREFIXES))
    goal = Goal("run", PORTS, revisions={})
    plan = plan_rollout(replace(site.site(), loaded=(contradicting,)), goal)
    assert plan.cutover.backends == (first, second)
    assert plan.losses == {Place(Where.HOST, "app2"): None} and plan.cutover.strands_sessions


def test_swap_in_place_announces_a_loss_if_the_draining_slot_would_get_its_visitors():
    site = Model({"app1": {}})
    deploy_in_turn(site, "sticky", "sticky")
    site.arrive(is_saveable=False)
    for _ in range(4):
        site.arrive()
    site.deploy("sticky")
    site.arrive()
    (active,) = (slot for slot in site.slots() if slot.state == "active")
    plan = site.plan(Goal("run", PORTS, revisions={"app1": ("new", Profile.CLUSTERED)}))
    assert plan.losses == {active.place: active.sessions.count}
    site.deploy("clustered")


def planned_swap_to_sticky(site, **options):
    """Return the plan, and its lines about sessions."""
    revisions = dict.fromkeys(site.inventory, ("new", Profile.STICKY))
    plan = site.plan(Goal("run", PORTS, revisions=revisions, **options))
    return plan, sessions(SITE_SETTINGS, DEPLOY, site.site(), plan, [])


def test_sessions_that_begin_in_an_empty_redis_after_the_plan_are_announced_and_counted():
    site = Model({"app1": {"obstacle": "memory"}})
    site.deploy("clustered")
    plan, lines = planned_swap_to_sticky(site, hands_over=False)
    assert lines[0].startswith("Redis has no sessions now") and lines[-1] == NO_OTHERS_END
    progress = Progress(Mock(record=RunRecord()))
    progress.plan_completed(plan)
    assert progress.record.has_left_redis


def test_move_out_of_redis_names_a_removed_server_that_still_gets_visitors():
    site = site_after({}, "sticky")
    site.remove_server("app1")
    deploy_in_turn(site, "clustered")
    _, lines = planned_swap_to_sticky(site)
    assert "still sends visitors to app1" in lines[-2] and lines[-1] == NO_OTHERS_END
