"""Handovers in the model: the planner's choices, and the agent's part."""

import pytest

from tests.unit.workflows.rollout.test_planner import plan, site_after


def jvms(site):
    return [jvm for host in site.hosts.values() for jvm in host.systemd.jvms()]


def assert_everybody_is_on(site, release, visitors):
    site.check()
    assert [jvm.release for jvm in jvms(site)] == [release] * len(site.hosts)
    assert visitors and visitors <= site.visitors.keys() & site.in_memory().keys()
    assert not any(host.files.names(host.layout.shared_sessions) for host in site.hosts.values())


def test_previous_release_stands_by_during_the_watch():
    planned = plan(site_after("sticky"), "sticky", watches=True)
    steps = "start check accept share route drain watch route stop"
    assert " ".join(step.action for step in planned.steps) == steps
    routes = [[each.state for each in step.backends] for step in planned.steps if step.backends]
    assert routes == [["active", "standby"], ["active"]]
    assert not (planned.held or planned.losses or planned.lingering)


def test_one_pattern_finds_the_sessions_of_any_number_of_releases():
    site, visitors = site_after("sticky", servers=2), set()
    for _ in range(12):
        site.arrive()
        visitors |= set(site.visitors)
        assert_everybody_is_on(site, site.deploy("sticky"), visitors)
    assert [len(each.families) for each in site.lbs[0].backends] == [1, 1]


def test_crash_during_the_watch_loses_no_session():
    site = site_after("sticky", servers=2)
    visitors = set()
    site.in_watch = lambda slot: (visitors.update(site.visitors), site.crash(slot))
    site.deploy("sticky", watches=True)
    assert_everybody_is_on(site, site.history[0][0], visitors)


@pytest.mark.parametrize("steps", range(17))
@pytest.mark.parametrize("pause", [0, 120])
def test_next_release_completes_a_killed_handover(steps, pause):
    site = site_after("sticky", servers=2)
    site.fuse = (steps, site.kill)
    site.deploy("sticky", watches=True)
    site.arrive()
    visitors = set(site.visitors)
    site.wait(pause)
    assert_everybody_is_on(site, site.deploy("sticky"), visitors)


@pytest.mark.parametrize("is_fixed", [False, True])
def test_previous_release_stands_in_if_the_run_dies_and_the_new_one_crashes(is_fixed):
    site = site_after("sticky", servers=2)
    visitors, site.in_watch = set(site.visitors), lambda slot: (site.crash(slot), site.kill())
    release = site.deploy("sticky", watches=True)
    if is_fixed:
        release = site.deploy("sticky")
    site.wait()
    assert_everybody_is_on(site, release, visitors)


@pytest.mark.parametrize("fault", [{"loads_sessions": False}, {"keeps_tokens": True}], ids=str)
def test_slot_drains_if_the_release_cannot_take_its_sessions(fault):
    site = site_after("sticky")
    site.deploy("sticky", **fault)
    assert [(s.state, s.sessions) for s in site.slots()] == [("draining", 1), ("active", 0)]
    host = site.hosts["app1"]
    assert not host.files.names(host.layout.shared_sessions)


def test_linger_keeps_visitors_on_their_release_until_drain():
    site = site_after("sticky", "sticky", lingers=True)
    visitors, newest = set(site.visitors), jvms(site)[1]
    site.run(draining="move")
    assert jvms(site) == [newest]
    assert_everybody_is_on(site, newest.release, visitors)


@pytest.mark.parametrize("stores", [("clustered", "sticky"), ("sticky", "clustered")])
def test_restart_in_place_after_a_swap_leaves_the_draining_slot(stores):
    planned = plan(site_after(*stores), stores[1], (8080,))
    assert not planned.losses and not planned.slots("stop")
    assert [slot.port for slot in planned.methods["in place"]] == [18080]


@pytest.mark.parametrize(("before", "after"), [("clustered", "sticky"), ("sticky", "clustered")])
def test_slot_without_real_visitors_is_free_after_a_swap(before, after):
    site = site_after()
    site.deploy(before)
    jvms(site)[0].test_sessions = 2
    site.deploy(after)
    site.wait(2)
    planned = plan(site, after)
    assert (list(planned.methods), planned.held, planned.losses) == (["blue-green"], [], {})
