"""The watch on random sites with time-outs, scanners, long polling and pages that always fail."""

import pytest

from tests.unit.workflows.watch.varied_traffic import FAULTS, VariedSite

pytestmark = pytest.mark.thorough


def test_at_most_one_of_a_thousand_equal_releases_is_rolled_back():
    alarms = {seed: found for seed in range(1000) if (found := VariedSite(seed).watch())}
    print(f"false rollbacks: {len(alarms)}")
    assert len(alarms) <= 1, alarms


@pytest.mark.parametrize("fault", FAULTS)
def test_bad_releases_are_caught(fault):
    caught = sum(bool(VariedSite(seed, fault).watch()) for seed in range(100))
    print(f"{fault}: {caught} of 100")
    assert caught >= 95
