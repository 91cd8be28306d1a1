"""A hook that the library reports as broken reaches the deploy's output."""

from unittest.mock import MagicMock, Mock, patch

import pytest

from roles.agent.health.broken_hooks import loss_of
from roles.agent.slots.description import Description
from roles.agent.slots.reply import SlotReply, StartedApp
from roles.agent.steps.slot import Actions
from roles.profile import Profile
from session_cluster.rollout import slots
from session_cluster.rollout.plan.model import Slot
from tests.advice import settings_in
from tests.unit.doubles.replies import printed
from tests.unit.doubles.role import FRESH_HOST

IN_REDIS = ["revision 0ld.1", "profile clustered"]


def test_deploy_warns_of_the_hook_that_a_start_has_reported():
    started = SlotReply(started=StartedApp(1, 2, broken_hooks=("handover",)))
    with patch.multiple(slots, Progress=Mock()):
        controller = slots.SlotController(MagicMock())
    with patch.multiple(controller, _run=Mock(return_value=started), _facts_of=Mock()):
        assert controller.act(Actions.start, Slot("app1", "blue")) is None
    server, (warning,) = controller.progress.warn.call_args.args
    assert server == "app1" and loss_of("handover") in warning


@pytest.mark.parametrize(
    ("hook", "running", "fails"),
    [
        ("repository", ["revision 0ld.1", "profile sticky"], True),
        ("repository", IN_REDIS, True),
        ("changes", [*IN_REDIS, f"slot_warnings {loss_of('changes')}"], False),
        ("repository", [], False),
        ("buffering", IN_REDIS, False),
    ],
)
def test_release_fails_if_it_would_begin_to_lose_changes_to_sessions(hosts, hook, running, fails):
    hosts.all_facts["app1"] = [*running, *FRESH_HOST.splitlines()]
    app = Description(True, "Tomcat", "Redis", "", ())
    hosts.answers["slot"] = printed(SlotReply(started=StartedApp(1, 2, app, (hook,))))
    slot = Slot("app1", "blue", state="active", profile=Profile.CLUSTERED)
    problem = slots.SlotController(hosts.run()).act(Actions.start, slot)
    assert bool(problem) == fails
    if problem:
        accepting = hosts.run(**settings_in(problem.reason, after="all the same, add"))
        assert not slots.SlotController(accepting).act(Actions.start, slot)
