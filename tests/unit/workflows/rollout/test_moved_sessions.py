"""The summary counts each session that a run has moved once."""

from unittest.mock import Mock

import pytest

from roles.agent.slots.facts import SlotFacts
from roles.agent.slots.reply import ActionFailure, SlotReply
from roles.agent.slots.saved_sessions import SessionCounts
from roles.agent.steps.slot import Actions
from session_cluster.rollout.plan.model import Slot
from session_cluster.rollout.progress import Progress, count_moved_sessions
from session_cluster.shared.run.record import RunRecord

BLUE, GREEN = (Slot("app1", name, state="active") for name in ("blue", "green"))
DRAINING = Slot("app1", "green", state="draining")


def moved_by(*steps):
    """Each step is an action, its slot, and the number of sessions that the host says it kept."""
    record = RunRecord()
    for action, slot, kept in steps:
        reply = SlotReply(sessions=SessionCounts(kept, 0) if kept else None)
        count_moved_sessions(record, action, slot, reply)
    return sum(record.moved_sessions.values())


def test_sessions_that_move_twice_count_once():
    freed, handed_over = (
        (Actions.stop, Slot("app1", "green"), 3),
        (Actions.stop, Slot("app1", "blue"), 5),
    )
    assert moved_by(freed, (Actions.start, GREEN, 0), (Actions.accept, GREEN, 0), handed_over) == 5


def test_sessions_of_a_draining_slot_count_separately():
    active = (Actions.start, BLUE, 5), (Actions.accept, BLUE, 0)
    assert moved_by(*active, (Actions.start, DRAINING, 2), (Actions.accept, DRAINING, 0)) == 7


def test_sessions_count_only_once_their_new_jvm_is_accepted():
    assert moved_by((Actions.start, BLUE, 5), (Actions.revert, BLUE, 5)) == 0


def test_all_rounds_of_a_move_out_of_redis_count():
    progress = Progress(Mock(record=RunRecord()))
    with progress.counting_imports([BLUE]):
        for count in (7, 2):
            progress.action_replied(Actions.move_out, BLUE, SlotFacts(), SlotReply(moved=count))
    assert progress.record.moved_sessions == {"app1": 9}


def test_sessions_that_keep_a_slot_from_stopping_have_not_moved():
    progress = Progress(Mock(record=RunRecord()))
    declined = SlotReply(ActionFailure("open requests", is_refusal=True, staying=2))
    progress.action_replied(Actions.stop, BLUE, SlotFacts(sessions=5), declined)
    assert progress.record.moved_sessions == {"app1": 3}


@pytest.mark.parametrize("action", [Actions.move, Actions.move_out])
def test_move_without_a_reply_or_a_count_has_moved_an_unknown_number(action):
    unanswered, uncounted = Progress(Mock(record=RunRecord())), Progress(Mock(record=RunRecord()))
    unanswered.action_unanswered(action)
    uncounted.action_replied(action, BLUE, SlotFacts(), SlotReply(moved=None))
    assert unanswered.record.has_uncounted_moves and uncounted.record.has_uncounted_moves


@pytest.mark.parametrize(("counts", "lines"), [((0, 0), 0), ((3, 0), 1), ((0, 3), 1)])
def test_stop_reports_sessions_only_if_the_slot_had_any(counts, lines):
    host, reply = Mock(), SlotReply(sessions=SessionCounts(*counts))
    progress = Progress(Mock(record=RunRecord(), **{"inventory.get_host.return_value": host}))
    progress.action_replied(Actions.stop, BLUE, SlotFacts(), reply)
    assert len(host.method_calls) == lines
