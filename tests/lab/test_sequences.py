"""Sequences of the state machine's events give the same slots with Spring as in its model."""

import pytest

from tests.lab.sequences import SEQUENCES, assert_sessions_survive_and_slots_match


@pytest.mark.parametrize(
    ("store", "events"),
    [
        pytest.param("clustered", "sticky clustered", marks=pytest.mark.core),
        ("sticky", "sticky rollback"),
        # test_light_sequences.py has the last one with light app servers.
        *(pytest.param(*each, marks=pytest.mark.sweep) for each in SEQUENCES),
    ],
)
def test_sessions_survive_and_slots_match_the_model(settled, store, events, tmp_path):
    assert_sessions_survive_and_slots_match(settled, store, events, tmp_path)
