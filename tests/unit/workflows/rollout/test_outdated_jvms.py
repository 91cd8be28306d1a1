"""A JVM of 0.5.0 gets no orders, which the fake JVM asserts, and none of its sessions ends."""

import pytest

from session_cluster.commands.deploy.hosts import preflight_refusal
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import RUNNING
from tests.unit.doubles.role import FRESH_HOST
from tests.unit.workflows.rollout.test_planner import site_after

PROFILES = ["sticky", "clustered"]
DRAINING = ["green_state draining", "green_profile clustered", "green_process 8"]


@pytest.mark.parametrize("in_place", [False, True])
@pytest.mark.parametrize("after", PROFILES)
@pytest.mark.parametrize("before", PROFILES)
def test_deploy_keeps_the_sessions_and_only_a_swap_in_place_is_refused(before, after, in_place):
    site = site_after(**({"obstacle": "files"} if in_place else {}))
    site.allows_loss_when_asked = False
    site.deploy(before, is_outdated=True)
    site.arrive()
    visitors = set(site.visitors)
    site.deploy(after)
    assert visitors and set(site.visitors) == visitors
    assert site.exit_code == (in_place and before != after)
    drains = any(slot.state == "draining" for slot in site.slots())
    assert drains == (not in_place and "sticky" in (before, after))


@pytest.mark.parametrize("draining", ["move", "keep"])
def test_draining_jvm_is_never_restarted_without_need(draining):
    site = site_after()
    site.allows_loss_when_asked = False
    site.deploy("sticky", is_outdated=True)
    site.arrive()
    visitors = set(site.visitors)
    site.deploy("sticky")
    site.run(draining=draining)
    site.deploy("sticky")
    site.rollback()
    assert set(site.visitors) == visitors


@pytest.mark.parametrize(
    ("facts", "profile", "reason"),
    [
        (["has_move_order yes", *DRAINING], "sticky", "sessions are still moving"),
        (["blue_is_shared yes", *DRAINING], "sticky", "sessions are still moving"),
        (["blue_prefixes 01"], "clustered", "has taken sessions out of Redis"),
    ],
)
def test_run_that_would_need_its_help_is_refused(monkeypatch, facts, profile, reason):
    def is_refused(*lines, **settings):
        hosts = AnsweringHosts(monkeypatch)
        hosts.all_facts["app1"] = [*FRESH_HOST.splitlines(), *RUNNING, *lines]
        return reason in preflight_refusal(hosts.run(session_profile=profile, **settings))

    assert is_refused("blue_is_outdated yes", *facts)
    assert not is_refused("blue_is_outdated yes", *facts, allow_session_loss=True)
    assert not is_refused("blue_is_outdated yes") and not is_refused(*facts)
