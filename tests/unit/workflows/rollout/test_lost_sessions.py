"""The summary doesn't report 0 lost sessions where nobody could count them, as with Undertow."""

from collections import defaultdict
from unittest.mock import Mock

import pytest

from roles.app.facts import SlotFacts
from session_cluster.reports.record import record_of
from session_cluster.rollout.site import Slot
from session_cluster.rollout.slot_actions import _record


@pytest.mark.parametrize("actions", [["start", "accept"], ["revert"], ["stop"]])
@pytest.mark.parametrize(
    ("before", "lost"),
    [
        (SlotFacts(store="sticky", listens=True), None),
        (SlotFacts(store="sticky", is_suspended=True), None),
        (SlotFacts(store="clustered", is_suspended=True), 0),
        (SlotFacts(is_suspended=True), 0),
    ],
)
def test_sessions_without_a_count_are_an_unknown_loss(actions, before, lost):
    run = Mock()
    for action in actions:
        _record(run, action, Slot("app1", "blue"), before, defaultdict(list))
    assert record_of(run).lost_sessions == [lost]
