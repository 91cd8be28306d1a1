"""Sequences of events give the same slots on light app servers as in the state machine's model."""

import pytest

from tests.lab.sequences import SEQUENCES, assert_sessions_survive_and_slots_match

pytestmark = pytest.mark.light


# The sweep has all of them, in test_sequences.py.
@pytest.mark.parametrize(("store", "events"), SEQUENCES[1:2])
def test_sessions_survive_and_slots_match_the_model(settled, store, events, tmp_path):
    assert_sessions_survive_and_slots_match(settled, store, events, tmp_path)
