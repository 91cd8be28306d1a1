"""Test the sources of the report: deploy output, access logs and verification results."""

import json
from pathlib import Path

import pytest

from evidence.access_logs import SHOWN_VISITORS, newest, visit_of
from evidence.batches import read_batches
from evidence.visit import Event, Phase
from lab.ledger.judgement import Verdict
from roles.engine.errors import RefusedError
from session_cluster.verify.access_log import parse_log
from session_cluster.verify.report import VerificationCheck, read_verification
from tests.unit.doubles.examples import cluster

OUTPUT = """\
--> The run:
    [lb1]    Update the slots and nginx
    - Start: app1 (blue)
    [app1]   blue: sessions kept: 3, lost: 0
    [app1]   ready after 7 s
    - Record as healthy: app1 (blue)
    - Start: app2 (blue)
    - Record as healthy: app2 (blue)
"""
REPORT = """<?xml version="1.0" encoding="utf-8"?>
<testsuites><testsuite name="pytest">
<properties><property name="saw" value="redis1: a key is there, TTL 1800 s"/></properties>
<testcase classname="tests.verify.test_hosts" name="test_the_clock_is_right[app1]"/>
<testcase classname="tests.verify.test_hosts" name="test_ports[lb1]">
<failure message="Failed: lb1: a port is open">lb1: a port is open</failure></testcase>
<testcase name="test_left_out"><skipped message="not here"/></testcase>
</testsuite></testsuites>"""


def log_line(client: str, second: int, status: int = 200, server: str = "192.0.2.11:8080") -> str:
    """Return a line of a load balancer's access log."""
    return json.dumps(
        {
            "time": f"2026-01-31T12:00:{second:02}+00:00",
            "visitor_request_id": "",
            "client": client,
            "status": status,
            "seconds": 0.25,
            "upstream": server,
        }
    )


def test_turn_lasts_until_server_is_ready() -> None:
    output = [(float(second), line) for second, line in enumerate(OUTPUT.splitlines())]
    assert read_batches(output) == [Phase("app1", 2, 5), Phase("app2", 6, 7)]


def test_client_addresses_in_logs_become_numbered_visitors() -> None:
    lines = [
        log_line("203.0.113.7", 1),
        log_line("198.51.100.9", 3, 502),
        log_line("203.0.113.7", 5),
    ]
    visit = visit_of(parse_log(lines, cluster()), cluster())
    assert [entry.visitor for entry in visit.entries] == [0, 1, 0]
    assert [entry.verdict for entry in visit.entries] == ["right", Verdict.FAILED, "right"]
    assert visit.answers == {"app1": 3, "app2": 0}
    assert visit.seconds == 4.25
    assert (visit.event, visit.profile) == (Event.LOGS, "clustered")


def test_chart_has_newest_requests_of_most_active_visitors() -> None:
    others = [log_line(f"198.51.100.{number}", 9) for number in range(SHOWN_VISITORS)]
    lines = [log_line("203.0.113.7", 20), *others, log_line("203.0.113.7", 21)]
    shown = newest(visit_of(parse_log(lines, cluster()), cluster()))
    assert shown.visitors == SHOWN_VISITORS
    assert shown.totals.requests == SHOWN_VISITORS + 1
    assert shown.event is Event.NEWEST


def test_verification_results_have_checks_and_findings(tmp_path: Path) -> None:
    (tmp_path / "verification.xml").write_text(REPORT, encoding="utf-8")
    verification = read_verification(tmp_path / "verification.xml", "pytest")
    assert verification.checks[0] == VerificationCheck("app1: the clock is right")
    assert verification.failed == [VerificationCheck("lb1: ports", "Failed: lb1: a port is open")]
    assert len(verification.checks) == 2 and verification.skipped == ["left out"]
    assert verification.seen == ["redis1: a key is there, TTL 1800 s"]


def test_missing_verification_results_name_command_to_create_them(tmp_path: Path) -> None:
    with pytest.raises(RefusedError, match="Create it first: pytest tests/verify"):
        read_verification(tmp_path / "none.xml", "pytest tests/verify")
