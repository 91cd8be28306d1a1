"""A new JVM fails if the kit's default profile has turned off the app's own configuration."""

from dataclasses import replace

import pytest

from roles.agent.slots.environment_file import Environment
from roles.agent.slots.reply import SlotReply, StartedApp
from roles.agent.slots.reported import parse_reported
from roles.agent.steps.slot import Actions
from roles.app.facts import AppFacts
from session_cluster.rollout.plan.model import Slot
from session_cluster.rollout.slots import SlotController
from tests.unit.doubles.examples import RUNNING
from tests.unit.doubles.replies import printed
from tests.unit.doubles.role import FRESH_HOST


def report(description, profiles="prod"):
    return parse_reported(description, Environment({"SPRING_PROFILES_ACTIVE": profiles}))


def start(hosts, description, how="deploy"):
    reply = SlotReply(started=StartedApp(1, 2), reported=report(description))
    hosts.answers["slot"] = printed(reply)
    controller = SlotController(hosts.run())
    controller.how = how
    return controller.act(Actions.start, Slot("app1", "green", state="active"))


def test_first_deploy_fails_and_names_both_choices(hosts):
    assert not start(hosts, "displaced -\n")
    reason = start(hosts, "displaced default\n").reason
    assert "spring_profiles=default" in reason and "spring_profiles=prod" in reason
    assert not start(hosts, "displaced default\n", how="rollback")


@pytest.mark.parametrize(
    ("running", "fails"),
    [
        (report(""), False),
        (report("displaced dev\n"), False),
        (report("displaced -\n"), True),
        (report("", profiles="dev"), True),
    ],
)
def test_release_may_turn_off_only_what_is_off_already(hosts, monkeypatch, running, fails):
    hosts.all_facts["app1"] = [*FRESH_HOST.splitlines(), *RUNNING, "revision 0ld.1"]
    slot = AppFacts.slot
    monkeypatch.setattr(AppFacts, "slot", lambda *given: replace(slot(*given), reported=running))
    assert bool(start(hosts, "displaced dev\n")) == fails
