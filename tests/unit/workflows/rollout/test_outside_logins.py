"""Visitors whose logins live outside the JVM get a release at the cutover, after a proof."""

from dataclasses import replace
from unittest.mock import Mock

import pytest

from roles.agent.limits import NO_STOP_SECONDS
from roles.agent.steps.slot import Actions
from roles.profile import Profile
from session_cluster.rollout.plan.model import Goal, Problem, StepError
from session_cluster.rollout.visitor_effects import USE_LOGIN_JOURNEY, sessions
from session_cluster.shared.catalog import DEPLOY
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.mocked_rollout import rollout_for
from tests.unit.workflows.rollout.model import LINGER, PORTS, Model
from tests.unit.workflows.rollout.test_handing_over import jvms
from tests.unit.workflows.rollout.test_planner import plan

LOGIN = [{"post": "/login", "form": {"user": "ann"}}, {"get": "/me", "shows": "ann"}]


def signing_site(servers=1, test_login="works", lingers=False):
    hosts = {f"app{number}": {} for number in range(1, servers + 1)}
    site = Model(hosts, lingers=lingers, signs_cookies=True)
    site.test_login = test_login
    site.deploy("sticky")
    site.arrive()
    return site


def releases_seen(site):
    return {jvm.release for each in site.signed_in.values() for jvm in site.jvms_for(each)}


def assert_only_release(site, release):
    assert releases_seen(site) == {release}
    assert [jvm.release for jvm in jvms(site)] == [release] * len(site.hosts)


def browse(site, seconds):
    for _ in range(seconds // 60):
        releases_seen(site)
        site.wait(60)


@pytest.mark.parametrize("watches", [False, True])
@pytest.mark.parametrize("servers", [1, 3])
def test_visitors_get_each_release_on_their_own_server(servers, watches):
    site = signing_site(servers)
    for _ in range(3):
        assert_only_release(site, site.deploy("sticky", watches=watches))
        reached = [site.jvms_for(browser) for browser in site.signed_in.values()]
        assert reached == [{jvm} for jvm in jvms(site)]
        assert site.exit_code == 0
    site.rollback()
    assert_only_release(site, site.history[-1][0])
    reached = [site.jvms_for(browser) for browser in site.signed_in.values()]
    assert reached == [{jvm} for jvm in jvms(site)]


def test_old_jvm_stands_by_without_visitors_during_the_watch():
    site, seen = signing_site(), []
    site.in_watch = lambda slot: seen.extend([releases_seen(site), len(jvms(site))])
    release = site.deploy("sticky", watches=True)
    assert seen == [{release}, 2]


def test_failed_watch_and_rollback_bring_all_visitors_back():
    site = signing_site(servers=2)
    before = jvms(site)
    site.deploy("sticky", ["app2"], watches=True)
    assert_only_release(site, site.history[0][0])
    assert jvms(site) == before
    site.test_login = None
    site.deploy("sticky")
    # The earlier proof says nothing about this release.
    assert releases_seen(site) == {site.history[0][0]}
    site.test_login = "works"
    site.deploy("sticky")
    site.rollback()
    assert_only_release(site, site.history[-1][0])


@pytest.mark.parametrize(
    ("test_login", "lingers"), [(None, False), ("nothing", False), ("works", True)]
)
def test_without_a_proof_or_with_linger_visitors_get_the_release_when_linger_ends(
    test_login, lingers
):
    site = signing_site(test_login=test_login, lingers=lingers)
    release = site.deploy("sticky")
    browse(site, LINGER - 60)
    assert releases_seen(site) == {site.history[0][0]}
    browse(site, 120)
    assert releases_seen(site) == {release}
    assert not any(slot.lost for slot in site.hosts["app1"].facts().slots)


def test_deploy_with_a_new_journey_ends_the_draining():
    site = signing_site(test_login=None)
    site.deploy("sticky")
    site.test_login = "works"
    assert site.run(site.history[-1])
    assert_only_release(site, site.history[-1][0])


def test_jvm_whose_login_fails_elsewhere_outlasts_linger_and_drain_and_the_next_deploy():
    site = signing_site(test_login="fails")
    site.allows_loss_when_asked, (old,) = False, jvms(site)
    site.deploy("sticky")
    browse(site, LINGER + 120)
    assert site.hosts["app1"].facts().slot("draining").reason_to_keep_release
    site.run(draining="move")
    site.deploy("sticky")
    assert site.exit_code == 1
    assert all(site.jvms_for(browser) == {old} for browser in site.signed_in.values())
    assert [slot.sessions.count for slot in site.slots()] == [None, None]


def test_stop_of_a_jvm_whose_login_has_failed_counts_as_an_unknown_loss():
    site = signing_site(test_login="fails")
    site.deploy("sticky")
    assert list(site.plan(Goal("run", PORTS, draining="stop")).losses.values()) == [None]
    host, (old,) = site.hosts["app1"], (s for s in site.slots() if s.state == "draining")
    assert host.act("stop", old) and host.reply.lost is None


@pytest.mark.parametrize("steps", range(8))
def test_session_that_begins_in_memory_at_any_moment_survives(steps):
    site, browsers = signing_site(), {}

    def begin_session():
        site.needs_sessions = True
        site.arrive()
        # A known limit: nginx may lack the route from the cutover until the host has objected.
        browsers.update(site.visitors)
        site.visitors.clear()

    site.fuse = (steps, begin_session)
    site.deploy("sticky", watches=True)
    site.wait()
    assert site.exit_code == 0 and browsers
    for session, browser in browsers.items():
        assert [session in jvm.sessions for jvm in site.jvms_for(browser)] == [True]


def test_sessions_beside_signed_cookies_are_handed_over():
    site = signing_site()
    site.needs_sessions = True
    site.arrive()
    visitors = set(site.visitors)
    assert_only_release(site, site.deploy("sticky"))
    assert visitors and visitors == site.visitors.keys()


def test_rollback_keeps_sessions_that_it_hands_to_a_jvm_with_only_signed_cookies():
    site = signing_site()
    site.deploy("sticky")
    site.needs_sessions, site.lingers = True, True
    site.arrive()
    visitors, site.needs_sessions = set(site.visitors), False
    site.deploy("sticky")
    assert site.run(site.history[0], draining="move")
    assert visitors and visitors == site.visitors.keys()


@pytest.mark.parametrize("steps", range(0, 14, 2))
def test_killed_run_is_completed_by_the_next_one(steps):
    site = signing_site(servers=2)
    site.fuse = (steps, site.kill)
    site.deploy("sticky", watches=True)
    site.wait(120)
    assert_only_release(site, site.deploy("sticky"))


def test_host_stops_the_old_jvm_after_a_run_that_was_killed_in_the_watch():
    site = signing_site()
    site.in_watch = lambda slot: site.kill()
    release = site.deploy("sticky", watches=True)
    site.wait(120)
    assert_only_release(site, release)


def test_missed_linger_is_made_up_for_by_a_stop():
    site = signing_site(test_login=None)
    release = site.deploy("sticky")
    browse(site, LINGER - 60)
    with site.locked("backup"):
        browse(site, 120)
    assert releases_seen(site) != {release}
    site.wait(NO_STOP_SECONDS)
    assert_only_release(site, release)


@pytest.mark.parametrize(
    ("journey", "is_advised"),
    [([LOGIN[0], {"get": "/me"}], True), (LOGIN[1:], True), (LOGIN, False)],
)
def test_plan_names_the_journey_that_ends_the_draining(journey, is_advised):
    site, settings = signing_site(), cluster(journey=journey).settings
    planned = plan(site, "sticky", tries_logins=not is_advised)
    text = " ".join(sessions(settings, DEPLOY, site.site(), planned, []))
    assert (USE_LOGIN_JOURNEY in text) is is_advised
    assert ("keep their release for up to" in text) is is_advised
    assert ("all visitors get that release at the cutover" in text) is not is_advised


def runner_with(site, refusal=None, refused_action=None):
    def act(action, slot, **_):
        acted.append(action)
        return (
            Problem(slot.server, "a session", is_refusal=True) if action is refused_action else None
        )

    acted, observed = [], site.site()
    goal = Goal("run", PORTS, revisions={"app1": ("new", Profile.STICKY)}, tries_logins=True)
    rollout = rollout_for(goal, lambda: observed, slots=Mock(act=act))
    rollout.checks.try_login.return_value = refusal
    return rollout, acted


@pytest.mark.parametrize(
    ("refusal", "refused_action", "last_actions"),
    [
        (None, None, [Actions.require_no_sessions, Actions.stand_by, Actions.stop]),
        (None, Actions.require_no_sessions, [Actions.require_no_sessions, Actions.drain]),
        (None, Actions.stand_by, [Actions.accept, Actions.drain]),
        (Problem("app1", "no login", is_refusal=True), None, [Actions.accept, Actions.drain]),
        (
            Problem("app1", "401", is_refusal=True, ends_logins=True),
            None,
            [Actions.withdraw, Actions.drain],
        ),
    ],
)
def test_runner_stops_the_old_jvm_only_after_all_checks(refusal, refused_action, last_actions):
    rollout, acted = runner_with(signing_site(), refusal, refused_action)
    rollout.execute()
    assert acted[-len(last_actions) :] == last_actions


def test_runner_replaces_a_draining_jvm_unless_its_logins_would_end():
    site, refusal = signing_site(test_login=None), Problem("app1", "401", is_refusal=True)
    site.deploy("sticky")
    runner_with(site, refusal)[0].execute()
    rollout, acted = runner_with(site, replace(refusal, ends_logins=True))
    with pytest.raises(StepError):
        rollout.execute()
    assert acted == [Actions.withdraw]
