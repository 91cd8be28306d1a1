"""The summary counts each session that a run has moved once."""

from collections import defaultdict
from unittest.mock import Mock

from roles.app.facts import SlotFacts
from session_cluster.rollout.plan.model import Slot
from session_cluster.rollout.progress import Progress, count_moved_sessions
from session_cluster.shared.reports.record import RunRecord

BLUE, GREEN = (Slot("app1", name, state="active") for name in ("blue", "green"))
DRAINING = Slot("app1", "green", state="draining")


def moved_by(*steps):
    """Each step is an action, its slot, and the number of sessions that the host says it kept."""
    record = RunRecord()
    for action, slot, kept in steps:
        output = defaultdict(list, sessions=[f"{kept} 0"] if kept else [])
        count_moved_sessions(record, action, slot, output)
    return sum(record.moved_sessions.values())


def test_sessions_that_move_twice_count_once():
    freed, handed_over = ("stop", Slot("app1", "green"), 3), ("stop", Slot("app1", "blue"), 5)
    assert moved_by(freed, ("start", GREEN, 0), ("accept", GREEN, 0), handed_over) == 5


def test_sessions_of_a_draining_slot_count_separately():
    active = ("start", BLUE, 5), ("accept", BLUE, 0)
    assert moved_by(*active, ("start", DRAINING, 2), ("accept", DRAINING, 0)) == 7


def test_sessions_count_only_once_their_new_jvm_is_accepted():
    assert moved_by(("start", BLUE, 5), ("revert", BLUE, 5)) == 0


def test_all_rounds_of_a_move_out_of_redis_count():
    progress = Progress(Mock())
    with progress.counting_imports([BLUE]):
        for count in ("7", "2"):
            progress.action_ran("move_out", BLUE, defaultdict(list, imported=[count]))
    assert progress.record.moved_sessions == {"app1": 9}


def test_sessions_that_keep_a_slot_from_stopping_have_not_moved():
    progress = Progress(Mock())
    progress.stop_declined(BLUE, SlotFacts(sessions=5), staying=2)
    assert progress.record.moved_sessions == {"app1": 3}
