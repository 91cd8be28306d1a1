"""The summary doesn't report 0 lost sessions where nobody could count them, as with Undertow."""

from collections import defaultdict
from unittest.mock import Mock

import pytest

from roles.app.facts import SlotFacts
from roles.profile import Profile
from session_cluster.rollout.plan.model import Slot
from session_cluster.rollout.progress import Progress, count_lost_sessions
from session_cluster.shared.reports.record import RunRecord


@pytest.mark.parametrize("actions", [["start", "accept"], ["revert"], ["stop"]])
@pytest.mark.parametrize(
    ("before", "lost"),
    [
        (SlotFacts(profile=Profile.STICKY, listens=True), None),
        (SlotFacts(profile=Profile.STICKY, is_suspended=True), None),
        (SlotFacts(profile=Profile.CLUSTERED, is_suspended=True), 0),
        (SlotFacts(is_suspended=True), 0),
    ],
)
def test_sessions_without_a_count_are_an_unknown_loss(actions, before, lost):
    record = RunRecord()
    for action in actions:
        count_lost_sessions(record, action, Slot("app1", "blue"), before, defaultdict(list))
    assert record.lost_sessions == [lost]


def test_start_in_a_slot_that_the_run_has_freed_loses_nothing():
    record, before = (
        RunRecord(),
        SlotFacts(profile=Profile.STICKY, listens=True, process=7, sessions=3),
    )
    for action, counts in (("stop", ["3 0"]), ("start", []), ("accept", [])):
        count_lost_sessions(record, action, Slot("app1", "blue"), before, {"sessions": counts})
    assert record.lost_sessions == [0, 0]


@pytest.mark.parametrize(("counts", "lines"), [("0 0", 0), ("3 0", 1), ("0 3", 1)])
def test_stop_reports_sessions_only_if_the_slot_had_any(counts, lines):
    host, output = Mock(), defaultdict(list, sessions=[counts])
    progress = Progress(Mock(**{"inventory.get_host.return_value": host}))
    progress.action_succeeded("stop", Slot("app1", "blue"), SlotFacts(), output)
    assert len(host.method_calls) == lines


@pytest.mark.parametrize(("end", "counts", "lost"), [("accept", [], 2), ("revert", ["5 0"], 0)])
def test_sessions_that_a_candidate_lacks_are_lost_only_if_it_is_accepted(end, counts, lost):
    record, slot, before = RunRecord(), Slot("app1", "blue"), SlotFacts()
    count_lost_sessions(record, "start", slot, before, {"sessions": ["3 2"]})
    count_lost_sessions(record, end, slot, before, {"sessions": counts})
    assert record.lost_sessions == [lost]


def test_crash_during_a_move_is_an_unknown_loss():
    progress = Progress(Mock())
    progress.action_ran("move_out", Slot("app1", "blue"), defaultdict(list, crashed=["yes"]))
    assert progress.record.lost_sessions == [None]
