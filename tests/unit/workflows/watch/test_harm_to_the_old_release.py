"""A release fails if it breaks the previous one, but not for faults that it hasn't caused."""

from collections import Counter
from random import Random
from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from session_cluster.rollout.watch import old_releases
from session_cluster.rollout.watch.old_errors import RECENT_SECONDS, OldErrors
from tests.unit.doubles.access_logs import requests

PAGES, CLIENTS = ("/", "/cart", "/orders"), [f"203.0.113.{n}" for n in range(30)]
RUN_SECONDS = 120


class Site:
    """`old` and `new` return the chance that a request fails. The run begins at second 0."""

    def __init__(self, old, new=lambda second, page: 0, needs_login=False, status=500, seed=0):
        self.old, self.new, self.needs_login, self.status = old, new, needs_login, status
        self.random, self.second = Random(seed), 0
        self.new_per_second = 1

    def _visits(self, release, per_second):
        seen = Counter()
        for page in self.random.choices(PAGES, k=per_second):
            status = self.status if self._fails(release, page) else 200
            seen[status, page, self.random.choice(CLIENTS)] += 1
        return [requests(count, *key, time=self.second) for key, count in seen.items()]

    def _fails(self, release, page):
        return self.random.random() < release(self.second, page)

    def is_new_release_well(self):
        return not self._fails(self.new, "/")

    def fails(self, path):
        if self.needs_login:
            return False, False
        return self._fails(self.new, path), self._fails(self.old, path)

    def verdict(self):
        before = []
        for self.second in range(-2 * RECENT_SECONDS, 0):
            before += self._visits(self.old, 2)
        errors = OldErrors(self, before, began=0)
        for self.second in range(RUN_SECONDS):
            errors.add(self._visits(self.new, self.new_per_second), self._visits(self.old, 5))
            if verdict := errors.verdict():
                return verdict
        return errors.last_verdict()


def cart_fails_from(first, last=RUN_SECONDS):
    return lambda second, page: page == "/cart" and first <= second < last


@pytest.mark.parametrize("needs_login", [False, True])
def test_page_that_fails_since_the_start_of_the_new_release_is_found(needs_login):
    site = Site(cart_fails_from(10), needs_login=needs_login)
    assert site.verdict().pages[0].startswith("GET /cart") and site.second < 30


def test_page_that_nobody_tries_on_the_new_release_counts_at_the_end():
    site = Site(cart_fails_from(10), needs_login=True)
    site.new_per_second = 0
    assert site.verdict() and site.second == RUN_SECONDS - 1


def outage(second, page):
    return 20 <= second < 50


@pytest.mark.parametrize("needs_login", [False, True])
@pytest.mark.parametrize("seed", range(5))
@pytest.mark.parametrize(
    "behaviour",
    [
        {"old": lambda second, page: 0.005},
        {"old": lambda second, page: 0.3 * (page == "/cart")},
        {"old": cart_fails_from(-20)},
        {"old": outage, "new": outage},
        {"old": cart_fails_from(20, 80), "new": cart_fails_from(20, 80)},
        {"old": outage, "status": 502},
    ],
    ids=["rare errors", "flaky page", "the release is the fix", "outage", "third party", "crash"],
)
def test_other_faults_are_not_blamed_on_the_release(behaviour, seed, needs_login):
    assert Site(**behaviour, needs_login=needs_login, seed=seed).verdict() is None


class Release:
    """Its journeys get the listed statuses, and then always the last one."""

    revision = "old"

    def __init__(self, *statuses):
        self.statuses = list(statuses)

    def visits(self, run):
        status = self.statuses.pop(0) if self.statuses[1:] else self.statuses[0]
        error = None if status == 200 else SimpleNamespace(status=status)
        return SimpleNamespace(failed_step=lambda: error, find_journey_error_once=lambda: error)


@pytest.mark.parametrize(
    ("old", "new", "cause"),
    [
        ((200, 500), 200, "probably changed what both share"),
        ((200, 500, 500, 500, 200), 200, "works again with empty caches (members::)"),
        ((500,), 200, None),
        ((200, 500), 500, None),
        ((200, 500, 200), 200, None),
        ((200, 0), 200, None),
    ],
    ids=["database", "cache", "failed before", "outage", "one error", "crash"],
)
def test_journey_shows_harm_and_its_likely_cause(monkeypatch, old, new, cause):
    monkeypatch.setattr(old_releases, "clear_caches", lambda run: [])
    releases = old_releases.OldReleases(Mock(**{"cache_prefixes.return_value": ["members::"]}))
    running = [Release(*old)]
    releases.look_before(running)
    harm = releases.harm(Release(new), running)
    assert cause in harm if cause else harm is None
