"""A run fails if visitors have met an outage, but not for errors that the site always has."""

from dataclasses import replace
from unittest.mock import Mock

import pytest
from pyinfra.api.state import StateStage

from roles.agent.access_log.requests import CUT_OFF
from roles.engine.replies import NoReply
from session_cluster.commands.deploy import outage_check, session_check
from session_cluster.shared.reports.outages import outage_in, was_failing
from session_cluster.shared.run.record import RunRecord, Serving
from tests.unit.doubles.access_logs import requests
from tests.unit.doubles.answering_hosts import AnsweringHosts

BEFORE, RUN = range(-120, 0), range(300)
MANY = [f"visitor{number}" for number in range(8)]


def visits(status, seconds, clients=MANY, path="/cart"):
    return [requests(1, status, path, each, time=second) for second in seconds for each in clients]


@pytest.mark.parametrize("clients", [MANY, ["office"]])
@pytest.mark.parametrize("down", [range(100, 106), RUN], ids=["short", "whole run"])
def test_outage_is_named(clients, down):
    during = visits(200, set(RUN) - set(down), clients) + visits(500, down, clients)
    # Pages without a session go on working.
    during += [requests(50, time=second) for second in RUN]
    lines = outage_in(during, visits(200, BEFORE, clients))
    assert lines[1].startswith(f"GET /cart: {len(down) * len(clients)} of")


@pytest.mark.parametrize(
    ("before", "during"),
    [
        (visits(500, BEFORE[::10]), visits(500, RUN[::10])),
        (visits(500, BEFORE[::30], path="/export"), visits(500, RUN, path="/export")),
        ([], visits(500, RUN, path="/never-worked")),
        ([], visits(500, RUN, ["bot1", "bot2"])),
        ([], visits(401, RUN) + visits(499, RUN)),
    ],
    ids=["usual share", "broken page", "unknown page", "bots", "refusals and aborts"],
)
def test_other_errors_are_no_outage(before, during):
    assert not outage_in(visits(200, RUN) + during, visits(200, BEFORE) + before)


def test_site_was_failing_only_if_its_last_requests_did():
    assert was_failing(visits(200, range(-120, -2)) + visits(502, [-1]))
    assert not was_failing(visits(502, range(-120, -2)) + visits(200, [-2, -1]))
    assert not was_failing([])


@pytest.mark.parametrize(("seconds", "is_outage"), [(0.1, True), (600, False)])
def test_cut_off_responses_count_unless_they_are_streams(seconds, is_outage):
    before, during = (
        [replace(each, longest_seconds=seconds) for each in part]
        for part in (visits(200, BEFORE), visits(CUT_OFF, [5]))
    )
    assert bool(outage_in(during, before)) == is_outage


def outage_of_run(monkeypatch, during, before=None, rolls_back=False, process=8, maintenance=False):
    before = before or visits(200, BEFORE)
    log = Mock(read=lambda back=0: before if back else during)
    monkeypatch.setattr(outage_check, "AccessLog", lambda *_: log)
    host, facts = Mock(), Mock(maintenance=False, slot=lambda state: Mock(process=process))
    host.name = "lb1"
    run = Mock(cluster=Mock(lb=[host], app=[host]), first_facts={host: facts}, record=RunRecord())
    run.command.rolls_back, run.settings.maintenance = rolls_back, maintenance
    run.record.releases.append(Serving(20, "a:1", "r2", "r2.1", "sticky"))
    return outage_check.outage_during(run)


@pytest.mark.parametrize(
    "start",
    [
        {"rolls_back": True},
        {"process": 0},
        {"before": visits(200, BEFORE[:-1]) + visits(502, [-1], path="/")},
    ],
    ids=["rollback", "no JVM", "failing site"],
)
def test_repair_answers_only_for_the_jvms_that_it_has_started(monkeypatch, start):
    assert outage_of_run(monkeypatch, visits(502, range(10)))
    assert not outage_of_run(monkeypatch, visits(502, range(10)), **start)
    assert outage_of_run(monkeypatch, visits(502, range(30, 40)), **start)


@pytest.mark.parametrize("maintenance", [False, True])
def test_maintenance_page_is_no_outage(monkeypatch, maintenance):
    during = [replace(each, upstream="-") for each in visits(503, range(10))]
    assert bool(outage_of_run(monkeypatch, during, maintenance=maintenance)) != maintenance


def test_unreadable_log_rules_out_no_outage(monkeypatch):
    (line,) = outage_of_run(monkeypatch, NoReply("the disk is full"))
    assert "lb1" in line and "the disk is full" in line


@pytest.mark.parametrize("lines", [[], ["An outage.", "GET /cart: 9 of 9 failed"]])
def test_outage_fails_the_run_at_its_end(monkeypatch, lines):
    run = AnsweringHosts(monkeypatch).run()
    run.inventory.state.current_stage = StateStage.Execute
    monkeypatch.setattr(session_check, "require_sessions", lambda run: None)
    monkeypatch.setattr(session_check, "outage_during", lambda run: lines)
    errors = [each.args[0] for each in session_check.finish._inner(run, run.members[0])]
    assert ["GET /cart" in each for each in errors] == [True] * bool(lines)
    assert bool(run.failure) == bool(lines)
