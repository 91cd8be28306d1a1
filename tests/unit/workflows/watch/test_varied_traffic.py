"""The watch on random sites with time-outs, scanners, long polling and pages that always fail."""

import pytest

from tests.unit.workflows.watch.varied_traffic import FAULTS, false_alarms, rollbacks

pytestmark = pytest.mark.thorough


@pytest.mark.parametrize("addresses", [40, 1])
def test_equal_releases_stay(addresses):
    assert false_alarms(100, addresses) == {}


@pytest.mark.parametrize("fault", FAULTS)
def test_bad_releases_are_caught(fault):
    assert rollbacks(fault, 20) >= 18


@pytest.mark.parametrize("fault", [name for name, (share, *_) in FAULTS.items() if share == 1])
def test_page_that_always_fails_is_caught_behind_one_address(fault):
    assert rollbacks(fault, 10, addresses=1) >= 9
