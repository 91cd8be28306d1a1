"""A watch goes back for clearly more errors, and only then."""

from random import Random

import pytest

from session_cluster.rollout.watch.error_rates import Tally, chance
from session_cluster.rollout.watch.judge import Judge
from tests.unit.workflows.watch.simulation import CLIENTS, PAGES, Site, always

HEALTHY = always(0)


def on_page(number):
    return lambda second, page, client: page == PAGES[number]


def test_chance_is_fishers_exact_test():
    # The lady tasting tea.
    assert chance(4, 4, 0, 4) == pytest.approx(1 / 70)
    assert chance(3, 4, 1, 4) == pytest.approx(17 / 70)


@pytest.mark.thorough
def test_healthy_releases_stay():
    random, alarms = Random(42), 0
    for seed in range(300):
        errors = always(random.uniform(0, 0.02))
        traffic = random.choice([0.2, 2, 10, 40]), random.choice([0, 50, 500, 5000])
        alarms += bool(
            Site(errors, errors, *traffic, random.choice(["GET", "POST"]), seed=seed).watch()
        )
    assert alarms == 0


@pytest.mark.parametrize("method", ["GET", "POST"])
@pytest.mark.parametrize(
    ("new", "seconds"),
    [(always(1), 3), (on_page(1), 8), (on_page(9), 30), (always(0.05), 60)],
    ids=["everything", "a busy page", "a rare page", "5 %"],
)
def test_worse_release_is_found(new, seconds, method):
    for seed in range(10):
        site = Site(always(0.002), new, method=method, seed=seed)
        verdict = site.watch()
        assert verdict and not verdict.stays and site.second <= seconds
        assert verdict.pages[0].startswith(f"{method} /page")


@pytest.mark.parametrize("method", ["GET", "POST"])
@pytest.mark.parametrize(
    "case",
    [
        {"old": on_page(1), "new": on_page(1)},
        {"old": always(0.2), "new": always(0.2)},
        {"new": lambda second, page, client: client == CLIENTS[0], "per_second": 400},
        {"is_out": lambda second: second > 20},
        {"is_out": lambda second: second % 10 == 0},
    ],
    ids=["same page", "same share", "one client", "outage", "short outages"],
)
def test_errors_that_are_not_the_releases_cause_no_rollback(case, method):
    for seed in range(3):
        site = Site(**{"old": HEALTHY, "new": HEALTHY, **case}, method=method, seed=seed)
        assert site.watch() is None and site.judge.new.errors


def test_broken_page_that_nobody_had_requested_is_tried_on_the_previous_release():
    site = Site(on_page(1), on_page(1), earlier_requests=0)
    assert site.watch() is None and site.judge.shared == {"GET /page1"}


def test_outage_that_has_ended_before_anyone_looked_is_no_verdict():
    assert (
        Site(HEALTHY, lambda second, page, client: second == 5 and client in CLIENTS).watch()
        is None
    )


def test_crash_decides_at_once_and_a_failed_journey_the_second_time():
    site = Site(HEALTHY, HEALTHY)
    judge = Judge(site, Tally())
    assert judge.verdict_on_crash("a crash").fault == "a crash"
    assert (
        judge.verdict_on_failed_journey("a step") is None
        and judge.verdict_on_failed_journey("a step").fault == "a step"
    )
    site.old = always(1)
    assert judge.verdict_on_crash("a crash") is None and judge.excused.stays == "both fail"


def test_summary_says_if_there_was_too_little_traffic():
    site = Site(HEALTHY, HEALTHY, per_second=0.1)
    assert site.watch() is None and site.judge.summary()[0].startswith("Too little traffic")
