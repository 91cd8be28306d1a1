"""Which servers go back to their previous revision after a failed deploy."""

from dataclasses import replace
from unittest.mock import MagicMock, Mock

import pytest

from roles.agent.slots.facts import Revision
from roles.app.facts import AppFacts
from roles.engine.member import Member
from roles.profile import Profile
from session_cluster.rollout import recovery
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.model import Goal, Plan, Problem, Slot, Step, StepError
from tests.unit.workflows.rollout.model import PORTS

UPDATED = AppFacts(
    revision="new",
    previous="old",
    moved=True,
    revisions=(Revision("old", "1.0", "", Profile.STICKY),),
)
BACK = {"app1": ("old", Profile.STICKY)}


@pytest.fixture
def rolled_back(monkeypatch):
    """Return a function that recovers from a failed step, and returns the revisions to restore."""
    monkeypatch.setattr(recovery, "fresh_caches", MagicMock())

    def recover(action, facts=UPDATED, scope="fleet", stays=None, danger=None, others=()):
        server = Mock()
        server.name = "app1"
        run = Mock(cluster=Mock(app=[server], lb=[]), facts=lambda member: facts, unreadable={})
        run.disconnected, run.record = set(), Mock(started=False, moved_sessions={"app1": 3})
        run.decision.revision, run.settings.rollback_on_failure = "new", scope
        run.decision.secrets = {}
        failed, rollout_for = Mock(goal=Goal("run", PORTS), start_pages=None), Mock()
        moving = Slot("app1", "blue", takes_saved=danger is not None)
        rollout_for.return_value.plan = Plan([Step(Action.START, (moving,))])
        rollout_for.return_value.site.slots = others
        rollout_for.return_value.into_redis.danger.return_value = danger
        error = StepError(Step(Action(action)), [Problem("app2", "it fails", stays=stays)])
        list(recovery.Recovery(run, rollout_for).recover(failed, error))
        return rollout_for.call_args.args[0].revisions

    return recover


@pytest.mark.parametrize("action", ["probe", "start", "check"])
def test_updated_server_goes_back_after_a_failure_on_another_unless_it_is_told_to_stay(
    rolled_back, action
):
    assert rolled_back(action) == BACK
    assert rolled_back(action, scope="host") == {}


@pytest.mark.parametrize("action", ["watch", "watch_moved", "visit", "return"])
def test_release_that_has_failed_visitors_always_goes_back(rolled_back, action):
    assert rolled_back(action, scope="host") == BACK


def test_release_stays_in_an_outage_or_if_nginx_has_failed(rolled_back):
    assert rolled_back("watch", stays="Redis is down") == {}
    assert rolled_back("route") == {}


def test_server_stays_unless_an_unfinished_run_has_given_it_this_revision(rolled_back):
    assert rolled_back("start", replace(UPDATED, moved=False)) == {}
    assert rolled_back("start", replace(UPDATED, revision="another")) == {}


def test_recovery_does_not_restart_sessions_into_a_redis_that_loses_keys(rolled_back):
    assert rolled_back("watch", danger="") == BACK
    assert rolled_back("watch", danger="Redis has evicted keys") == {}


@pytest.mark.parametrize(("other", "back"), [(Profile.STICKY, BACK), (Profile.CLUSTERED, {})])
def test_moved_sessions_never_return_to_a_mix_of_profiles(rolled_back, other, back):
    slot = Slot("app2", "blue", state="active", profile=other)
    assert rolled_back("watch", others=[slot]) == back


@pytest.mark.parametrize(("revision", "closed"), [("new", {"app2"}), ("old", set())])
def test_added_server_with_only_the_failed_release_gets_no_visitors(monkeypatch, revision, closed):
    monkeypatch.setattr(recovery, "fresh_caches", MagicMock())
    monkeypatch.setattr(recovery.Observer, "read_again", Mock())
    facts = {"app1": UPDATED, "app2": AppFacts(revision=revision)}
    servers = [Member(name, "192.0.2.11") for name in facts]
    run = Mock(cluster=Mock(app=servers, lb=[]), facts=lambda each: facts[each.name], unreadable={})
    run.disconnected, run.record = set(), Mock(started=False, moved_sessions={})
    run.decision.revision, run.decision.secrets = "new", {}
    failed, rollout_for = Mock(goal=Goal("run", PORTS), start_pages=None), Mock()
    rollout_for.return_value.plan = Plan()
    error = StepError(Step(Action.WATCH), [Problem("app1", "it fails")])
    list(recovery.Recovery(run, rollout_for).recover(failed, error))
    assert rollout_for.call_args.args[0].failing == closed
