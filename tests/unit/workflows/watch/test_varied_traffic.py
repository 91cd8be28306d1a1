"""The watch on random sites with time-outs, scanners, long polling and pages that always fail."""

import pytest

from tests.unit.workflows.watch.varied_traffic import FAULTS, false_rollbacks, rollbacks

pytestmark = pytest.mark.thorough


def test_equal_releases_stay():
    assert false_rollbacks(100) == {}


@pytest.mark.parametrize("fault", FAULTS)
def test_bad_releases_are_caught(fault):
    assert rollbacks(fault, 20) >= 18
