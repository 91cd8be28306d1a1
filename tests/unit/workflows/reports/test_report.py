"""The report of a run."""

import json
import subprocess

import pytest

from roles.engine.scripts import script_text
from roles.engine.steps.run import Outcome
from session_cluster.reports.steps import Check, record_of, write_report
from tests.unit.doubles.held_lock import HELD


def entries(*statuses):
    return "".join(
        f'{{"uri":"/,\\"status\\":500","status":{each},"bytes":5}}\n' for each in statuses
    )


@pytest.mark.parametrize("is_rotated", [False, True])
def test_only_the_requests_during_the_run_count(tmp_path, is_rotated):
    log = tmp_path / "log"
    log.write_text(entries(500, 200))
    variables = {"access_log": str(log), "log_end": f"{log.stat().st_ino} {log.stat().st_size}"}
    log.write_text(entries(500, 200, 404, 502))
    if is_rotated:
        log.rename(tmp_path / "log.1")
    with log.open("a") as stream:
        stream.write(entries(200, 499))
    command = ["sh", "-c", script_text("count_requests", variables)]
    assert subprocess.check_output(command, text=True) == "2 1 1\n"


def test_report_has_this_runs_checks_and_the_sessions_before_and_after(hosts, tmp_path):
    run = hosts.run(report_folder=str(tmp_path))
    hosts.all_facts["redis1"], hosts.answers["count_requests"] = ["sessions_in_redis 7"], ["9 1 0"]
    for member in run.members:
        run.facts(member)
    hosts.all_facts["redis1"] = ["sessions_in_redis 8"]
    record_of(run).checks.append(Check("app1", "readiness", 2.5, False))
    write_report(run, Outcome(HELD, "the page <script>", has_worked=True))
    page, data = sorted(tmp_path.iterdir())
    report = json.loads(data.read_text())
    assert report["sessions"][0] == {"store": "Redis", "before": 7, "after": 8}
    assert [(each["seconds"], each["passed"]) for each in report["health_checks"]] == [(2.5, False)]
    assert (report["who"], report["requests"][0]["failed"]) == (HELD.holder, 1)
    assert "failed: the page &lt;script&gt;" in page.read_text()


def test_folder_that_cannot_be_written_fails_no_run(hosts, caplog):
    write_report(hosts.run(report_folder="/dev/null/reports"), Outcome(HELD, None, False))
    assert "Set another report_folder" in caplog.text
