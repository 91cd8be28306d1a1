"""The report of a run."""

import json
import logging
from dataclasses import asdict, replace
from datetime import UTC, datetime
from time import time

import pytest
from markupsafe import Markup

from roles.agent.queries.open_requests import OpenRequests
from roles.agent.queries.read_log import LoggedGroup, LogPart
from roles.engine.errors import UnreadableError
from roles.engine.steps.interruption import INTERRUPTED
from roles.engine.steps.run import Outcome
from session_cluster.commands.drill.impact import VisitorImpact
from session_cluster.shared.reports.measuring import Measured, sentence
from session_cluster.shared.reports.requests import classify_requests, timeline
from session_cluster.shared.reports.steps import write_report
from session_cluster.shared.run.record import HealthCheckResult
from tests.unit.doubles.access_logs import requests
from tests.unit.doubles.examples import host_facts
from tests.unit.doubles.held_lock import HELD
from tests.unit.doubles.replies import printed

SERVER = [
    "release r1",
    "blue_state active",
    "blue_release r1",
    "blue_port 8080",
    "blue_profile clustered",
]


def read_hosts(run):
    for member in run.members:
        run.facts(member)


def test_report_has_this_runs_checks_and_the_sessions_before_and_after(hosts, tmp_path, caplog):
    run = hosts.run(report_folder=str(tmp_path))
    hosts.all_facts["redis1"], hosts.all_facts["app1"] = ["sessions_in_redis 7"], SERVER
    now = datetime.now(UTC).isoformat(timespec="seconds")
    groups = [
        LoggedGroup(time(), "192.0.2.11:8080", 200, "-", "GET", "/", "-", 9, 91.0, 1.25),
        LoggedGroup(time(), "192.0.2.11:8080", 500, "203.0.113.1", "GET", "/%3Cscript%3E", "/x", 1),
    ]
    hosts.answers["read_log"] = printed(LogPart(groups, "1 1", int(time())))
    hosts.answers["open_requests"] = printed(OpenRequests([], 0, 9999))
    caplog.set_level(logging.INFO, "pyinfra")
    read_hosts(run)
    hosts.all_facts["redis1"] = ["sessions_in_redis 8"]
    run.record.checks.append(HealthCheckResult("app1", "readiness", 2.5, False))
    run.record.begin_phase("Start")
    run.record.fail_phase()
    run.record.note_uncounted_loss("a server has left")
    hosts.all_facts["app1"] = [*SERVER, 'accounts [1, "green", [], 2, "", ""]']
    write_report(
        run, Outcome(replace(HELD, since=now), "the page <script>", changed_or_failed=True)
    )
    page, data = sorted(tmp_path.glob("*-deploy.*"))
    report = json.loads(data.read_text())
    assert report["sessions"][0] == {"store": "Redis", "before": 7, "after": 8}
    assert [(each["seconds"], each["passed"]) for each in report["health_checks"]] == [(2.5, False)]
    assert (report["who"], report["requests"][0]["failed"]) == (HELD.holder, 1)
    assert "the page &lt;script&gt;" in page.read_text()
    assert "<script" not in page.read_text() and "GET /&lt;script&gt;" in page.read_text()
    assert "r1, clustered 9 served, 1 failed" in Markup(page.read_text()).striptags()
    assert [(each["phase"], each["passed"]) for each in report["phases"]] == [("Start", False)]
    assert (
        "Requests: 9 served, 1 failed, longest wait 1.2 s. Sessions: 8 in Redis, at least 2 ended."
        " The loss is unknown, because a server has left."
    ) in caplog.messages


def test_runs_that_began_in_the_same_second_keep_their_own_reports(hosts, tmp_path):
    run = hosts.run(report_folder=str(tmp_path))
    hosts.all_facts["app1"], hosts.answers["open_requests"] = SERVER, []
    for site in ("staging", "production"):
        write_report(run, Outcome(replace(HELD, what=site), None, changed_or_failed=True))
    reports = [json.loads(file.read_text()) for file in tmp_path.glob("*.json")]
    assert sorted(report["what"] for report in reports) == ["production", "staging"]


def test_last_line_of_a_drill_says_that_it_leaves_out_the_drills_visitors(hosts, tmp_path, caplog):
    run = hosts.run(report_folder=str(tmp_path))
    hosts.all_facts["app1"], hosts.answers["open_requests"] = SERVER, []
    caplog.set_level(logging.INFO, "pyinfra")
    exercise = {"exercise": "Kill a JVM", "passed": True, "result": "It is back.", "seconds": 9}
    run.record.exercises.append(exercise | asdict(VisitorImpact(700, 605)))
    read_hosts(run)
    write_report(run, Outcome(HELD, None, changed_or_failed=True))
    assert "ended. That leaves out the drill's own visitors." in caplog.text
    assert "It is back. 605 of 700 requests failed" in next(tmp_path.glob("*.html")).read_text()


@pytest.mark.parametrize(
    ("draining", "staying"),
    [
        (["revision old"], 5),
        (["revision old", "is_shared yes", "staying 2"], 2),
        (["revision new"], 0),
    ],
)
def test_last_line_counts_the_sessions_on_the_old_release(hosts, caplog, draining, staying):
    run = hosts.run(report_folder="")
    active = ["state active", "profile sticky", "revision new", "sessions 9"]
    draining = ["state draining", "profile sticky", "sessions 5", *draining]
    lines = [*(f"green_{each}" for each in active), *(f"blue_{each}" for each in draining)]
    hosts.all_facts["app1"], hosts.all_facts["app2"] = ["release r1", *lines], ["release r1"]
    hosts.answers["open_requests"] = []
    caplog.set_level(logging.INFO, "pyinfra")
    run.record.moved_sessions["app1"] = 7
    read_hosts(run)
    write_report(run, Outcome(HELD, None, changed_or_failed=True))
    assert f"Sessions: 7 moved, {staying} still on the old release, 0 ended." in caplog.text


def slots(**by_name):
    """Return the facts of a server; each slot is its state, profile, revision and process."""
    names = ("state", "profile", "revision", "process", "sessions", "listens")
    return ["release r1"] + [
        f"{slot}_{name} {value}"
        for slot, values in by_name.items()
        for name, value in zip(names, [*values.split(), 2, "yes"], strict=True)
    ]


def last_line(run, before, after, redis_after=("sessions_in_redis 3",)):
    """Both servers have the same facts. Redis had 5 sessions before the run."""

    def site(server, redis):
        return {m: host_facts(server if m in run.cluster.app else redis) for m in run.members}

    earlier = site(before, ["sessions_in_redis 5"])
    return sentence(run, Measured(earlier, site(after, redis_after), {}))


@pytest.mark.parametrize(
    ("profile", "draining", "active", "counts"),
    [
        ("clustered", "old 7", "sticky new", "3 in Redis, 0 moved, 3 still on the old release"),
        ("clustered", "new 9", "sticky new", "3 in Redis, 0 moved, 0 still on the old release"),
        ("clustered", "old 7", "clustered new", "3 in Redis"),
        ("sticky", "old 7", "sticky old", "0 moved, 4 still on the old release"),
    ],
    ids=["swap to sticky", "restarted with the new release", "standby", "same revision"],
)
def test_last_line_counts_the_visitors_of_the_old_jvms(hosts, profile, draining, active, counts):
    before = slots(blue=f"active {profile} old 7")
    after = slots(blue=f"draining {profile} {draining}", green=f"active {active} 8")
    assert f"Sessions: {counts}, 0 ended." in last_line(hosts.run(), before, after)


@pytest.mark.parametrize(
    ("redis_after", "ended"),
    [(["sessions_in_redis 3"], 3), ([], 5), (["sessions_in_redis 0", "redis_files other"], 5)],
)
def test_sessions_that_end_in_redis_are_counted_after_the_run(hosts, redis_after, ended):
    run = hosts.run()
    run.record.has_left_redis = True
    before, after = slots(blue="active clustered old 7"), slots(blue="active sticky new 8")
    assert f", {ended} ended." in last_line(run, before, after, redis_after)


def test_crash_makes_the_requests_and_the_loss_unknown(hosts):
    server = slots(blue="active sticky old 7")
    line = last_line(hosts.run(), [*server, "blue_jvm 7"], [*server, "blue_jvm 9"])
    assert "unknown for responses that a crash cut off" in line
    assert line.endswith(
        "an unknown number ended. The loss is unknown, because the JVM of app1 (blue) has crashed "
        "and the JVM of app2 (blue) has crashed."
    )


def test_server_that_cannot_be_read_at_the_end_has_no_numbers(hosts):
    run = hosts.run()
    before = {member: host_facts(slots(blue="active sticky old 7")) for member in run.members}
    after = before | {run.cluster.app[0]: UnreadableError()}
    assert sentence(run, Measured(before, after, {})).endswith(
        "an unknown number still on the old release, an unknown number ended. The loss is unknown, "
        "because app1 could not be read."
    )


def test_interrupted_run_has_a_last_line(hosts, caplog):
    run, hosts.all_facts["app1"] = hosts.run(), SERVER
    caplog.set_level(logging.INFO, "pyinfra")
    read_hosts(run)
    write_report(run, Outcome(HELD, INTERRUPTED, changed_or_failed=True))
    assert "Requests: unknown on 192.0.2.1. Sessions: an unknown number in Redis" in caplog.text


def test_requests_are_unknown_if_the_disk_of_the_log_was_full(hosts, caplog):
    run = hosts.run()
    hosts.all_facts["app1"] = SERVER
    hosts.answers["read_log"] = printed(LogPart([], "1 1", int(time())))
    hosts.answers["open_requests"] = printed(OpenRequests([], 0, 9999))
    caplog.set_level(logging.INFO, "pyinfra")
    read_hosts(run)
    run.record.full_disks.add("192.0.2.1")
    write_report(run, Outcome(HELD, None, changed_or_failed=True))
    assert "unknown while the disk of 192.0.2.1 was full" in caplog.text


def test_timeline_follows_an_address_from_one_release_to_the_next():
    seen = [
        requests(3, time=100),
        requests(1, 500, time=102),
        requests(5, time=103),
        requests(2, 503, time=101, to="-"),
        requests(7, 499, time=101),
    ]
    seen = classify_requests(seen, [], 100)
    assert timeline(seen, [(0, "a:1", "old"), (102.5, "a:1", "new")], 100, 3)["releases"] == {
        "old": {"served": [3, 0, 0, 0], "failed": [0, 0, 0, 0]},
        "nginx alone": {"served": [0, 0, 0, 0], "failed": [0, 2, 0, 0]},
        "new": {"served": [0, 0, 0, 5], "failed": [0, 0, 1, 0]},
    }
    assert timeline(seen, [], 100, 3600)["step_seconds"] == 31


def test_folder_that_cannot_be_written_fails_no_run(hosts, caplog):
    write_report(hosts.run(report_folder="/dev/null/reports"), Outcome(HELD, None, False))
    assert "Set another report_folder" in caplog.text


def test_failed_run_that_has_begun_to_give_up_redis_has_an_unknown_loss(hosts):
    run, server = hosts.run(), slots(blue="active clustered old 7")
    run.record.has_begun_to_leave_redis = True
    assert ", an unknown number ended." in last_line(run, server, server)
