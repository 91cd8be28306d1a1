"""The whole watch on a sample of the simulated sites."""

import pytest

from tests.unit.workflows.watch.simulated_sites import FAULTS, HARMLESS, Site, redis_hangs
from tests.unit.workflows.watch.simulated_watch import FAILS, PASSES, ROLLS_BACK, outcomes

pytestmark = pytest.mark.thorough
SEEDS = range(10)


def seeds_of(is_wanted):
    seeds = [seed for seed in SEEDS if is_wanted(Site(seed))]
    assert len(seeds) >= 2
    return seeds


def results(event, seeds):
    return {each.result for each in outcomes(event, seeds)}


@pytest.mark.parametrize("event", HARMLESS)
def test_healthy_release_passes(event):
    assert results(HARMLESS[event], SEEDS) == {PASSES}


def test_short_outage_fails_the_run_without_a_rollback():
    assert results(redis_hangs, seeds_of(lambda site: site.rate > 1)) == {FAILS}


@pytest.mark.parametrize("fault", [name for name, fault in FAULTS.items() if fault.share == 1])
def test_faulty_public_page_is_rolled_back(fault):
    assert results(FAULTS[fault], seeds_of(lambda site: not site.is_in_place)) == {ROLLS_BACK}


@pytest.mark.parametrize("fault", ["500", "is cut off", "404", "hangs"])
@pytest.mark.parametrize("page", ["page behind a login", "form"])
def test_busy_page_that_the_kit_must_not_request_is_rolled_back(page, fault):
    assert results(FAULTS[fault].on(page), seeds_of(lambda site: site.rate > 2)) == {ROLLS_BACK}
