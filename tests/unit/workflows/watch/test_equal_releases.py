"""Errors that both releases have cause no rollback, however the access log names them."""

from collections import Counter
from random import Random
from types import SimpleNamespace

import pytest

from session_cluster.rollout.watch.error_rates import Tally
from session_cluster.rollout.watch.judge import Judge
from tests.unit.doubles.access_logs import requests

WATCHES = 15


def failing(share, page="/export", method="POST", of=1.0):
    """Return a release: `share` of its requests are for a page, which fails `of` them."""

    def answer(random):
        if random.random() >= share:
            return 200, "/", "-", "GET"
        path = page.format(random.randrange(100_000))
        if random.random() >= of:
            return 200, path, "-", method
        return 504, path, f"client{random.randrange(40)}", method

    return answer


def rollbacks(old, new, earlier=5000, per_second=50, tried=(False, False)):
    def is_rolled_back(random):
        def visits(release, count):
            seen = Counter(release(random) for _ in range(count))
            return [requests(number, *key) for key, number in seen.items()]

        before = Tally()
        before.add(visits(old, earlier))
        judge = Judge(SimpleNamespace(outage=lambda: None, fails=lambda path: tried), before)
        return any(
            judge.add(visits(new, per_second)) or judge.verdict_on_error_rate() for _ in range(60)
        )

    return sum(is_rolled_back(Random(seed)) for seed in range(WATCHES))


@pytest.mark.parametrize("earlier", [0, 200, 5000])
@pytest.mark.parametrize(
    "release",
    [
        failing(0.005),
        failing(0.005, method="GET"),
        failing(0.02, of=0.3),
    ],
    ids=["a rare POST", "a page behind a login", "a slow page"],
)
def test_equal_release_stays(release, earlier):
    assert rollbacks(release, release, earlier) == 0


def test_equal_release_with_many_errors_and_a_short_log_stays():
    release = failing(1, of=0.3)
    assert rollbacks(release, release, earlier=50) == 0


def test_time_outs_on_pages_that_are_requested_once_are_compared():
    release = failing(1, "/article-{}", "GET", of=0.05)
    assert rollbacks(release, release, earlier=1000, per_second=5) == 0


@pytest.mark.parametrize("earlier", [0, 20, 5000])
@pytest.mark.parametrize(
    "new",
    [failing(1, "/", "GET", of=0.5), failing(1, "/article-{}", of=0.5)],
    ids=["one page", "many pages"],
)
def test_release_with_half_of_its_requests_timing_out_is_rolled_back(new, earlier):
    assert rollbacks(failing(0.005), new, earlier) == WATCHES


@pytest.mark.parametrize("old", [failing(0.01, of=0), failing(0)], ids=["worked", "is new"])
def test_rare_post_that_only_the_new_release_fails_is_rolled_back(old):
    assert rollbacks(old, failing(0.01)) == WATCHES


def test_rare_page_that_works_on_the_previous_release_needs_no_earlier_requests():
    assert rollbacks(failing(0), failing(0.01, method="GET"), 0, tried=(True, False)) == WATCHES
