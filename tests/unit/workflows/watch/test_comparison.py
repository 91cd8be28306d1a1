"""The watch's rule, for single pages: what causes a rollback, and what the kit repeats."""

from dataclasses import dataclass, field
from random import Random

import pytest

from roles.agent.access_log.requests import CUT_OFF
from roles.agent.machine.network import NO_RESPONSE, ProbeResponse
from session_cluster.rollout.watch.comparison import Comparison
from session_cluster.rollout.watch.repeating import (
    Finding,
    is_error,
    is_error_or_refusal,
    repeat,
)
from session_cluster.shared.reports.error_rates import Rate, chance
from tests.unit.doubles.access_logs import requests

BEFORE, WATCH = range(-120, 0), range(60)
MANY = [f"visitor{number}" for number in range(6)]
LOGIN = ProbeResponse(302, "https://shop.example/login")


@dataclass
class Releases:
    """The kit's own request gets these responses. By default, the page needs a login."""

    new: ProbeResponse = LOGIN
    old: ProbeResponse = LOGIN
    is_out: bool = False
    repeated: list = field(default_factory=list)

    def outage(self):
        return "no database" if self.is_out else None

    def repeat(self, request):
        self.repeated.append(request.page)
        fails = is_error if request.status >= 499 else is_error_or_refusal
        return repeat(lambda: self.new, lambda: self.old, fails)


def public(status):
    new = {302: LOGIN, 499: ProbeResponse(NO_RESPONSE)}.get(status, ProbeResponse(status))
    return Releases(new, ProbeResponse(200))


def visits(status, seconds, clients=("office",), path="/summary", method="GET", count=1):
    wait = 1 if status == 499 else 0.1
    return [
        requests(count, status, path, client, method, second, seconds=wait)
        for second in seconds
        for client in clients
    ]


def others():
    return visits(200, range(-120, 60), ["-"], "/", count=5)


def watch(log, releases=None, on_old=(), removed=()):
    """Return the second of the verdict, and the verdict; None if the release passes."""
    second = 0
    usual = [each for each in log if each.time < 0]
    comparison = Comparison(usual, releases or Releases(), lambda: second, removed)
    for second in WATCH:
        latest = ([each for each in part if each.time == second] for part in (log, on_old))
        if verdict := comparison.verdict(*latest, is_last=second == WATCH[-1]):
            return second, verdict
    return None


def test_chance_is_fishers_exact_test():
    # The lady tasting tea.
    assert chance(Rate(4, 4), Rate(0, 4)) == pytest.approx(1 / 70)
    assert chance(Rate(3, 4), Rate(1, 4)) == pytest.approx(17 / 70)


@pytest.mark.parametrize("status", [500, CUT_OFF, 499])
@pytest.mark.parametrize("before", [[], [-900]])
def test_one_failure_is_rolled_back_at_once_if_only_the_new_release_repeats_it(status, before):
    log = visits(200, before) + visits(status, [7]) + others()
    second, verdict = watch(log, public(status))
    assert second == 7 and "GET /summary" in verdict.fault and not verdict.stays
    assert not watch(log, public(200))


@pytest.mark.parametrize("old", [500, 404])
def test_error_proves_nothing_if_the_previous_release_does_not_serve_the_page(old):
    releases = Releases(ProbeResponse(500), ProbeResponse(old))
    assert not watch(visits(500, WATCH, ["bot"]) + others(), releases)
    assert 1 < len(releases.repeated) < 8


def test_request_with_a_body_is_never_repeated():
    releases = public(500)
    log = visits(200, BEFORE, method="POST") + visits(500, WATCH, method="POST")
    assert watch(log, releases) and not releases.repeated


@pytest.mark.parametrize("status", [404, 403, 302])
@pytest.mark.parametrize("clients", [["office"], ["office", "vpn"], MANY])
def test_busy_public_page_that_is_gone_is_rolled_back(status, clients):
    log = visits(200, BEFORE, clients) + visits(status, WATCH, clients)
    second, verdict = watch(log, public(status))
    assert second < 5 and 'removed_pages = ["/summary"]' in verdict.pages[0]
    assert not watch(log, public(status), removed=["/sum*"])


@pytest.mark.parametrize("has_others", [False, True])
def test_stray_request_for_a_removed_page_passes(has_others):
    log = visits(200, range(-900, 0, 50)) + visits(404, [20, 21]) + others() * has_others
    assert not watch(log, public(404))


@pytest.mark.parametrize("status", [404, 401, 302])
def test_two_bots_at_a_page_that_the_release_has_closed_pass(status):
    bots = ["bot1", "bot2"]
    log = visits(200, BEFORE, bots) + visits(status, WATCH, bots) + others()
    assert not watch(log, public(status))


@pytest.mark.parametrize("status", [400, 401, 403, 302])
@pytest.mark.parametrize("method", ["GET", "POST"])
@pytest.mark.parametrize("tabs", [["office"], ["anna", "ben"]])
def test_open_tabs_of_users_who_log_out_pass(tabs, method, status):
    log = visits(200, range(-120, 5), tabs, method=method)
    assert not watch(log + visits(status, range(5, 60), tabs, method=method))


@pytest.mark.parametrize("method", ["GET", "POST"])
@pytest.mark.parametrize(
    ("status", "clients"),
    [
        *((status, ["office"]) for status in (500, 504, CUT_OFF, 404, 499)),
        (500, ["office", "vpn"]),
        (403, MANY),
    ],
)
def test_busy_page_that_serves_nobody_fails_the_test_of_rates(status, clients, method):
    log = visits(200, range(-120, 5), clients, method=method)
    second, _ = watch(log + visits(status, range(5, 60), clients, method=method))
    assert second < 20


@pytest.mark.parametrize("status", [500, 403, 404, 499])
@pytest.mark.parametrize("bots", [["bot1"], ["bot1", "bot2"], ["office"]])
@pytest.mark.parametrize("served", [[], range(-600, 60, 20)], ids=["unused page", "used page"])
def test_bots_fail_nothing(served, bots, status):
    log = visits(200, served, method="POST") + others()
    assert not watch(log + visits(status, WATCH, bots, method="POST", count=9))


def test_visitors_who_leave_a_page_that_serves_others_fail_nothing():
    log = visits(200, range(-120, 60), MANY, method="POST")
    assert not watch(log + visits(499, WATCH, MANY, method="POST", count=9))


def flaky(share, seconds, seed):
    random = Random(seed)
    return [
        requests(1, 500 if random.random() < share else 200, "/pay", client, "POST", second)
        for second in seconds
        for client in MANY
    ]


@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize(
    ("old", "new", "is_worse"), [(0, 0.1, True), (0.1, 0.5, True), (0.3, 0.3, False)]
)
def test_rate_is_compared_with_the_usual_one(old, new, is_worse, seed):
    assert bool(watch(flaky(old, BEFORE, seed) + flaky(new, WATCH, seed + 9))) == is_worse


def test_errors_on_pages_that_nobody_had_requested_count_together():
    log = [e for s in WATCH for e in visits(500, [s], [MANY[s % 6]], f"/form-{s}", "POST")]
    assert watch(log + others())


def test_failures_that_are_not_the_releases_fault():
    before, failing = visits(200, BEFORE, MANY), visits(500, WATCH, MANY)
    assert watch(before + failing)
    assert not watch(before + failing, Releases(is_out=True))
    assert not watch(before + failing, Releases(ProbeResponse(500), ProbeResponse(500)))
    assert not watch(before + failing, on_old=visits(500, WATCH))
    assert not watch(visits(200, range(-120, -5), MANY) + visits(500, range(-5, 60), MANY))


def test_outage_that_has_ended_before_the_witness_looked_causes_no_rollback():
    served = visits(200, [*BEFORE, *range(1, 60)], MANY)
    assert not watch(served + visits(500, [0], MANY, count=9) + visits(500, [30]))


def test_long_poll_is_not_judged_before_its_successes_are_logged():
    polls = [requests(50, 200, "/summary", "-", time=s, seconds=90) for s in BEFORE]
    polls += visits(500, BEFORE, MANY[:3]) + visits(500, WATCH, MANY[:3])
    assert not watch(polls)


@pytest.mark.parametrize(
    ("old_share", "new_share", "least", "most"), [(0.5, 0.5, 0, 1), (0, 0.6, 50, 100)]
)
def test_repeated_requests_tell_a_flaky_release_from_a_flaky_page(
    old_share, new_share, least, most
):
    random = Random(1)

    def asking(share):
        return lambda: ProbeResponse(500 if random.random() < share else 200)

    found = [repeat(asking(new_share), asking(old_share), is_error) for _ in range(100)]
    assert least <= found.count(Finding(ProbeResponse(500))) <= most


def test_bots_fail_nothing_beside_a_stray_error_or_a_gap_between_unnamed_visitors():
    served = visits(200, [*BEFORE, *range(0, 60, 8)], ["-"], method="POST", count=2)
    bots = visits(500, WATCH, ["bot1", "bot2"], method="POST")
    assert not watch(served + bots + visits(500, [1, 20], ["anna"], method="POST") + others())


@pytest.mark.parametrize(
    ("before", "served", "is_silent"),
    [(BEFORE, [], True), (BEFORE, [9, 40], True), (BEFORE, WATCH, False), ([-3000, -9], [], False)],
    ids=["no response", "only redirects to the login", "as usual", "rare page"],
)
def test_only_a_busy_page_can_be_silent(before, served, is_silent):
    comparison = Comparison(visits(200, before), Releases(), lambda: 60)
    comparison.verdict(visits(200, served), [], is_last=False)
    assert comparison.silent_pages(60) == ["GET /summary"] * is_silent


def test_hang_is_not_called_a_refusal_for_a_few_expired_logins():
    log = visits(200, BEFORE, MANY, method="POST") + visits(504, WATCH, MANY, method="POST")
    _, verdict = watch(log + visits(403, WATCH, method="POST"))
    assert "refuses" not in verdict.fault and not verdict.refusing
