"""In a rollback, and in a `drain` that may end sessions, only the unmovable sessions end."""

from dataclasses import replace
from types import SimpleNamespace

import pytest

from roles.agent.slots.handover import OPEN_REQUEST_SECONDS
from roles.agent.slots.reasons import Code
from roles.agent.steps.slot import Actions
from roles.profile import Profile
from session_cluster.rollout.goals import withdrawn_by_rollback
from session_cluster.rollout.plan.model import Goal, Problem, StepError
from session_cluster.rollout.visitor_effects import NO_OTHERS_END, NONE_ENDS, sessions
from session_cluster.shared.catalog import ROLLBACK
from tests.advice import command_in
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.mocked_rollout import rollout_for
from tests.unit.doubles.tomcat import App
from tests.unit.workflows.rollout.model import PORTS, Model

HOSTS = {"side by side": {}, "in place": {"obstacle": "files"}, "preferred": {"drawback": "memory"}}


def site_with_bad_release(good="sticky", bad="sticky", host="side by side", servers=1, **behaviour):
    site = Model({f"app{number + 1}": HOSTS[host] for number in range(servers)})
    site.deploy(good)
    site.arrive()
    site.deploy(bad, **behaviour)
    site.arrive()
    site.arrive(is_saveable=False)
    return site


def movable(site):
    return {session for session in site.visitors if session.is_saveable}


def releases(site):
    return {unit.jvm.release for _, unit in site.units() if unit.jvm}


def rollback_goal(site):
    (good, profile), (bad, _) = site.history[-2:]
    revisions = dict.fromkeys(site.inventory, (good, Profile(profile)))
    goal = Goal("run", PORTS, revisions=revisions, draining="move", may_end_sessions=True)
    return replace(goal, withdrawn=frozenset([bad]))


@pytest.mark.parametrize("servers", [1, 2])
@pytest.mark.parametrize("host", HOSTS)
@pytest.mark.parametrize(
    ("good", "bad"), [("sticky", "sticky"), ("clustered", "sticky"), ("sticky", "clustered")]
)
def test_rollback_ends_only_the_unmovable_sessions(good, bad, host, servers):
    site = site_with_bad_release(good, bad, host, servers)
    restored, staying = site.history[0][0], movable(site)
    site.rollback()
    assert site.exit_code == 0 and releases(site) == {restored}
    assert staying and site.visitors.keys() == staying


@pytest.mark.parametrize("lingers", [False, True])
def test_rollback_after_a_failed_watch_ends_only_the_unmovable_sessions(lingers):
    site = Model({"app1": {}, "app2": {}}, lingers=lingers)
    good, staying = site.deploy("sticky"), set()
    site.arrive()

    def store_unserializable_attribute(slot):
        jvm = site.hosts[slot.server].systemd.slots[slot.name].jvm
        site.log_in(jvm, is_saveable=False)
        staying.update(movable(site))

    site.in_watch = store_unserializable_attribute
    site.deploy("sticky", ["app2"], watches=True)
    assert releases(site) == {good}
    assert len(staying) == 4 and site.visitors.keys() == staying


def test_rollback_also_empties_a_slot_that_still_drains_with_the_bad_release():
    site = site_with_bad_release()
    (good, _), (bad, _) = site.history
    site.run((good, "sticky"))
    assert releases(site) == {good, bad}
    staying = movable(site)
    site.rollback()
    assert releases(site) == {good} and site.visitors.keys() == staying


def test_rollback_spares_a_slot_that_drains_with_an_earlier_release():
    slots = [SimpleNamespace(revision=name) for name in ("first", "third")]
    facts = SimpleNamespace(slots=slots, history=("first", "second", "third"))
    assert withdrawn_by_rollback(facts, "second") == {"third"}


def test_rollback_restarts_a_jvm_that_cannot_hand_over():
    site = site_with_bad_release(keeps_tokens=True)
    restored, staying = site.history[0][0], movable(site)
    site.rollback()
    assert releases(site) == {restored} and site.visitors.keys() == staying


def test_rollback_ends_the_sessions_that_the_restored_release_cannot_load():
    site = Model({"app1": {}})
    good = site.deploy("sticky")
    site.deploy("sticky")
    site.arrive()
    site.hosts["app1"].systemd.apps[good] = App(loads_sessions=False)
    site.rollback()
    assert site.exit_code == 0 and releases(site) == {good} and not site.visitors


def test_rollback_leaves_the_sessions_to_a_move_that_waits_for_redis():
    site = site_with_bad_release(good="clustered")
    staying, site.redis.room = set(site.visitors), 1
    site.rollback()
    assert site.visitors.keys() == staying


def test_rollback_fails_if_redis_keeps_visitors_on_the_bad_release():
    site = site_with_bad_release(good="clustered")
    rollout = rollout_for(rollback_goal(site), site.site)
    failure = Problem("app1", "Redis is full", is_refusal=True, code=Code.REDIS_FAILURE)
    rollout.slots.act.side_effect = lambda action, *_, **__: {Actions.move: failure}.get(action)
    with pytest.raises(StepError) as error:
        rollout.execute()
    reason = error.value.problems[0].reason
    assert "Redis is full" in reason and "session_profile=clustered" in command_in(reason, "drain")


def test_plan_of_a_rollback_counts_only_the_unmovable_sessions():
    model = site_with_bad_release()
    site, plan = model.site(), model.plan(rollback_goal(model))
    text = "\n".join(sessions(cluster().settings, ROLLBACK, site, plan, []))
    assert "3 will move to the restored release." in text and "shop.Cart" in text
    assert "Sessions that end: 1 on app1 (green)." in text


def test_plan_of_a_rollback_promises_nothing_about_sessions_that_it_has_not_tried():
    model = site_with_bad_release()
    model.expire_all_sessions()
    model.arrive()
    plan = model.plan(rollback_goal(model))
    lines = sessions(cluster().settings, ROLLBACK, model.site(), plan, [])
    assert lines[-1] == NO_OTHERS_END and NONE_ENDS not in lines


@pytest.mark.parametrize(
    ("code", "then"),
    [
        (Code.SESSION_OBSTACLE, [Actions.share, Actions.stop]),
        (Code.OTHER_COOKIE, [Actions.stop]),
        (Code.OTHER, [Actions.start, Actions.accept, Actions.drain]),
    ],
)
def test_refused_offer_does_not_stop_a_rollback(code, then):
    site = site_with_bad_release()
    site.expire_all_sessions()
    site.arrive()
    rollout, actions = rollout_for(rollback_goal(site), site.site), []

    def act(action, slot, *_, **__):
        actions.extend([action] * (slot.name == "green"))
        return (
            Problem("app1", "why", is_refusal=True, code=code) if action is Actions.offer else None
        )

    rollout.slots.act.side_effect = act
    rollout.execute()
    assert actions == [Actions.offer, *then]
    assert list(map(str, rollout.plan.losses)) == ["on app1 (green)"] * (Actions.stop in then)


def test_rollback_waits_for_open_requests_but_not_for_ever():
    site = site_with_bad_release()
    site.expire_all_sessions()
    site.arrive()
    (bad,), began = site.hosts["app1"].systemd.jvms(), site.clock.now()
    bad.busy_sessions, visitors = 1, site.visitors.keys() - site.expired
    site.rollback()
    assert site.clock.now() - began >= OPEN_REQUEST_SECONDS
    assert bad.release not in releases(site) and site.visitors.keys() == visitors


@pytest.mark.parametrize("hands_over", [True, False])
def test_drain_with_the_allowance_ends_only_the_unmovable_sessions(hands_over):
    site = site_with_bad_release()
    active, staying = site.deploy("sticky"), movable(site)
    site.run(draining="move", hands_over=hands_over)
    assert len(releases(site)) == 2 and site.visitors.keys() > staying
    assert site.run(draining="stop", hands_over=hands_over)
    assert releases(site) == {active} and site.visitors.keys() == staying


@pytest.mark.parametrize("ports", [PORTS, PORTS[:1]])
def test_deploy_that_needs_a_draining_slot_ends_only_its_unmovable_sessions(ports):
    site = site_with_bad_release()
    site.deploy("sticky")
    site.arrive(is_saveable=False)
    revisions = {"app1": ("next", Profile.STICKY)}
    plan = site.plan(Goal("run", ports, revisions=revisions, may_end_sessions=True))
    assert set(plan.losses.values()) == {1}


@pytest.mark.parametrize(
    ("unsaveable_in", "exit_code"),
    [({"draining"}, 0), ({"active"}, 0), ({"draining", "active"}, 1)],
)
def test_deploy_is_refused_only_if_both_slots_have_unsaveable_sessions(unsaveable_in, exit_code):
    site = site_with_bad_release()
    site.allows_loss_when_asked = False
    (draining,) = site.hosts["app1"].systemd.jvms()
    site.deploy("sticky")
    if "draining" not in unsaveable_in:
        site.expire_sessions(draining)
    site.arrive(is_saveable="active" not in unsaveable_in)
    visitors = site.visitors.keys() - site.expired
    site.deploy("sticky")
    assert site.exit_code == exit_code and site.visitors.keys() - site.expired == visitors
