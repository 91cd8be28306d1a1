"""A page that fails for everyone fails the watch, but one client causes no rollback."""

from dataclasses import dataclass

import pytest

from session_cluster.rollout.watch.watching import TrafficComparison
from tests.unit.doubles.access_logs import requests

WATCH = range(60)
ROLLS_BACK, FAILS, PASSES = "rolls back", "fails", "passes"


@dataclass
class Probes:
    """The kit's own request gets these statuses; None if it needs a login, or has no old JVM."""

    new: int | None = None
    old: int | None = None
    is_out: bool = False

    def outage(self):
        return "no database" if self.is_out else None

    def fails(self, path):
        return self.new == 500, self.old == 500

    def refuses(self, path):
        return self.new in (302, 403, 404), self.old == 404

    def previous_serves(self, path):
        return self.old == 200


def visits(status, seconds, clients=("office",), path="/summary", method="GET", count=1):
    wait = 10 if status == 499 else 0.1
    return [
        requests(count, status, path, client, method, second, seconds=wait)
        for second in seconds
        for client in clients
    ]


def others():
    return visits(200, range(-600, 60), ["-"], "/")


def outcome(log, probes=None, **options):
    comparison = TrafficComparison(probes or Probes(), [e for e in log if e.time < 0], **options)
    for second in WATCH:
        comparison.add([each for each in log if each.time == second])
        if verdict := comparison.verdict():
            break
    else:
        verdict = comparison.broken_pages.last_verdict(len(WATCH) / 2)
    return PASSES if verdict is None else FAILS if verdict.stays else ROLLS_BACK


@pytest.mark.parametrize("status", [500, 504, 403, 404, 499])
@pytest.mark.parametrize("method", ["GET", "POST"])
@pytest.mark.parametrize("clients", [["office"], ["office", "vpn"]])
def test_busy_page_is_rolled_back_without_a_test_request(clients, method, status):
    before = visits(200, range(-120, 0), clients, method=method)
    assert outcome(before + visits(status, WATCH, clients, method=method)) == ROLLS_BACK


def test_page_that_breaks_once_the_sessions_have_moved_is_rolled_back():
    assert outcome(visits(200, range(-120, 5)) + visits(500, range(5, 60))) == ROLLS_BACK


@pytest.mark.parametrize("status", [500, 403, 404, 302])
@pytest.mark.parametrize("has_others", [False, True])
def test_one_request_is_enough_if_the_kits_own_request_confirms_it(status, has_others):
    log = visits(200, [-900]) + visits(status, [40]) + others() * has_others
    assert outcome(log, Probes(status, 200)) == ROLLS_BACK
    assert outcome(log, Probes(200, 200)) == PASSES


@pytest.mark.parametrize(("status", "with_others"), [(500, ROLLS_BACK), (404, PASSES)])
def test_page_that_nobody_had_asked_for_lately(status, with_others):
    log, probes = visits(200, [-5], path="/") + visits(status, [40]), Probes(status, 200)
    assert (outcome(log, probes), outcome(log + others(), probes)) == (ROLLS_BACK, with_others)


@pytest.mark.parametrize("status", [500, 403])
def test_unconfirmed_fault_of_a_page_with_one_user_fails_without_a_rollback(status):
    before = visits(200, range(-900, 0, 100), method="POST")
    assert outcome(before + visits(status, range(5, 60, 10), method="POST") + others()) == FAILS


def test_server_errors_of_several_new_clients_fail_the_watch():
    log = visits(200, range(-900, 0, 100), method="POST") + others()
    assert outcome(log + visits(500, [20, 40], ["anna", "ben"], method="POST")) == FAILS


@pytest.mark.parametrize("status", [500, 403, 499])
@pytest.mark.parametrize("method", ["GET", "POST"])
@pytest.mark.parametrize(
    ("served", "hostile"),
    [
        ([], "hostile"),
        (range(-600, 0), "hostile"),
        (range(-600, 60, 20), "hostile"),
        (range(-600, 60, 20), "office"),
    ],
    ids=["unused page", "page's users have left", "used page", "same address"],
)
def test_one_hostile_client_fails_nothing(served, hostile, method, status):
    log = visits(200, served, method=method) + others()
    assert outcome(log + visits(status, WATCH, [hostile], method=method, count=9)) == PASSES


def test_hostile_client_that_was_the_pages_only_user_causes_no_rollback():
    log = visits(200, range(-600, 0), ["hostile"]) + visits(500, WATCH, ["hostile"])
    assert outcome(log + others()) == FAILS


def test_password_guesser_behind_the_only_address_fails_nothing():
    before = visits(200, range(-900, 0, 100), method="POST")
    assert outcome(before + visits(401, WATCH, method="POST")) == PASSES


def test_error_on_a_path_that_the_previous_release_did_not_serve_proves_nothing():
    assert outcome(visits(500, WATCH, ["hostile"]) + others(), Probes(500, 404)) == PASSES


@pytest.mark.parametrize(
    ("status", "probes", "options"),
    [
        (500, Probes(500, 500), {}),
        (500, Probes(is_out=True), {}),
        (404, Probes(404, 200), {"removed_pages": ["/summary"]}),
        (302, Probes(302, 200), {"removed_pages": ["/summary"]}),
        (401, Probes(), {"has_ended_sessions": True}),
        (429, Probes(), {}),
    ],
    ids=["both fail", "outage", "removed", "redirected", "logged out", "rate limit"],
)
def test_failures_that_are_not_the_releases_fault(status, probes, options):
    log = visits(200, range(-120, 0)) + visits(status, WATCH)
    assert outcome(log, probes, **options) == PASSES


def test_page_that_began_to_fail_before_the_release_is_not_its_fault():
    assert outcome(visits(200, range(-600, -5)) + visits(500, range(-5, 60))) == PASSES


def test_long_poll_is_not_judged_before_its_successes_are_logged():
    polls = [requests(5, 200, "/summary", "office", time=s, seconds=90) for s in range(-120, 0)]
    assert outcome(polls + visits(500, range(0, 60, 5))) == PASSES
