"""Each revision is judged by its own journey, and a moved session continues on the new one."""

from dataclasses import replace

import pytest

from session_cluster.rollout.watch.witness import Watched
from tests.unit.doubles.two_releases import BASKET, CART

REASON = "a test visitor's session fails on the new release at "


def test_only_another_revision_is_read_from_the_host(site):
    visitors = site.tester(CART)
    desired = replace(site.new, revision=site.run.decision.revision)
    assert visitors.find_journey_error(desired) is None and "read_journey" not in site.hosts.given
    assert visitors.find_journey_error(site.old) is None and site.said == []
    assert site.hosts.given["read_journey"]["revision"] == "0ld.1"


def test_witness_takes_its_own_journey(site):
    site.tester(CART)
    witness = Watched(site.run.cluster.app[0], "blue", site.old.port, site.old.revision)
    assert witness.visits(site.run).find_journey_error_once() is None


@pytest.mark.parametrize(("status", "passes"), [(403, True), (500, False)])
def test_todays_journey_decides_unless_the_own_gets_a_server_error(site, status, passes):
    site.old_app.pages |= {"/cart": [status], "/basket": [200]}
    assert (site.tester(CART).find_journey_error(site.old) is None) == passes
    assert (
        any("passes the configured journey, but not its stored" in line for line in site.said)
        == passes
    )


def test_host_gets_no_variable_that_todays_journey_does_not_use(site, monkeypatch):
    monkeypatch.setenv("OTHER", "private")
    error = site.tester([{"get": "/cart?a={env:OTHER}"}]).find_journey_error(site.old)
    assert "GET /basket" in error and "variable OTHER" in site.said[0]


@pytest.mark.parametrize("own", [None, [{"get": "/"}]])
def test_journey_that_has_failed_before_a_migration_is_no_sign_of_harm(site, own):
    assert site.recheck(own, {}) == []
    assert "0ld.1 fails the configured journey before the migration" in site.said[0]
    assert site.checks.tester.find_journey_error(site.old) is None


def test_start_page_is_not_enough_after_a_breaking_migration(site):
    site.recheck(None, {}, "breaking")
    assert site.checks.tester.find_journey_error(site.old)


@pytest.mark.parametrize("own", [None, [{"get": "/"}], CART])
def test_journey_that_fails_only_after_a_migration_is_a_sign_of_harm(site, own):
    site.old_app.pages["/basket"] = [200]
    assert site.recheck(own, {"/basket": [404], "/cart": [404]})


@pytest.mark.parametrize("own", [None, CART])
def test_rollback_passes_by_its_own_journey_or_names_the_way_through(site, own):
    failures = site.tester(own, work="rollback").visit([site.old], ())
    assert failures == {} if own else "`--data journey=…`" in failures[site.old].failed


@pytest.mark.parametrize(
    ("pages", "reason"),
    [
        ({"/cart": [200]}, None),
        ({"/cart": [503, 200]}, None),
        ({"/cart": [200], "/offers": [403]}, None),
        ({}, None),
        ({"/cart": [500]}, "step 3 (GET /cart): expected status 200, found status 500"),
        ({"/basket": [403]}, "step 2 (GET /basket): expected status 200, found status 403"),
        ({"/cart": [200], "/offers": [500]}, "step 2 (GET /offers): expected status 200, found"),
    ],
)
def test_moved_visitor_continues_on_the_new_release(site, pages, reason):
    site.new_app.pages |= pages
    found = site.hand_over(CART)
    assert found.startswith(REASON + reason) if reason else found is None
    assert site.old_app.marks == site.new_app.marks == {"moving"}
    # The old release has first failed the configured journey, whose visitor logs out too.
    assert (site.old_app.orders, site.new_app.orders) == (["end", "end"], ["end"])
    (check,) = site.run.record.checks
    assert (check.check, check.passed) == ("moved session", not reason)


@pytest.mark.parametrize(("own", "today"), [(CART, BASKET), (None, [])])
def test_session_that_has_not_moved_is_noticed(site, own, today):
    site.new_app.session = "second"
    assert "found a new one" in site.hand_over(own, today)


def test_no_visitor_moves_without_a_session(site):
    assert site.hand_over(None, [{"get": "/"}]) is None and site.said == []
    assert site.hand_over(None) is None
    assert site.said[0].startswith("no test session to try on another JVM: step 2 (GET /basket)")


@pytest.mark.parametrize(("status", "has_advice"), [(404, True), (500, False)])
def test_wrong_journey_shows_its_step_and_the_way_to_correct_it(site, status, has_advice):
    site.tester(None)
    site.checks.log = lambda *_: ("the last lines of its log:", "its log has no exception")
    site.new_app.pages["/basket"] = [status]
    (problem,) = site.checks.check([site.new], held=(), rehearses=False, old=None)
    assert problem.lines[0] == "sent: GET /basket"
    assert ("session-cluster verify" in problem.lines[-1]) is has_advice
    assert ("its log has no exception" in problem.lines) is not has_advice
