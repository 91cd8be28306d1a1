"""A hook that the library reports as broken reaches the deploy's output."""

from unittest.mock import MagicMock, Mock, patch

from roles.agent.health.broken_hooks import loss_of
from roles.agent.slots.reply import SlotReply, StartedApp
from roles.agent.steps.slot import Actions
from session_cluster.rollout import slots
from session_cluster.rollout.plan.model import Slot


def test_deploy_warns_of_the_hook_that_a_start_has_reported():
    started = SlotReply(started=StartedApp(1, 2, broken_hooks=("handover",)))
    with patch.multiple(slots, Progress=Mock(), running_locations=Mock()):
        controller = slots.SlotController(MagicMock())
    with patch.multiple(controller, _run=Mock(return_value=started), _facts_of=Mock()):
        assert controller.act(Actions.start, Slot("app1", "blue")) is None
    server, (warning,) = controller.progress.warn.call_args.args
    assert server == "app1" and loss_of("handover") in warning
