"""Writes a command's report to the control machine, as JSON and as an HTML page."""

import json
from collections.abc import Mapping
from dataclasses import asdict
from datetime import UTC, datetime
from pathlib import Path

from pyinfra import logger

from roles.engine.errors import UnreadableError
from roles.engine.steps.run import MEASURED, Outcome
from roles.engine.templates import render
from roles.engine.version import VERSION
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.reports.changes import changes
from session_cluster.shared.reports.chart import requests_over_time, steps_over_time
from session_cluster.shared.reports.folder import store_report
from session_cluster.shared.reports.measuring import (
    Measured,
    in_memory,
    in_redis,
    measure,
    sentence,
)
from session_cluster.shared.reports.requests import counts_of, failed_pages
from session_cluster.shared.reports.skipped import skipped_checks
from session_cluster.shared.reports.transcript import transcript_of
from session_cluster.shared.run.run import Run

Row = dict[str, object]


def _revision(facts: HostFacts | UnreadableError) -> str | None:
    return facts.revision if isinstance(facts, HostFacts) else None


def _tables(run: Run, measured: Measured, began: float) -> dict[str, list[Row]]:
    before, after, record = measured.before, measured.after, run.record
    has_redis = run.cluster.redis or run.settings.uses_redis
    sessions = {
        **({"Redis": [in_redis(run, before), in_redis(run, after)]} if has_redis else {}),
        **{m.name: [in_memory(before[m]), in_memory(after[m])] for m in run.cluster.app},
    }
    return {
        "phases": [
            {
                "number": number,
                "phase": each.title,
                "at_second": round(each.began - began, 1),
                "passed": each.passed,
            }
            for number, each in enumerate(record.phases, start=1)
        ],
        "failed_pages": failed_pages(measured.visited.failed),
        "exercises": record.exercises,
        "revisions": [
            {"host": m.name, "before": _revision(before[m]), "after": _revision(after[m])}
            for m in run.cluster.app
        ],
        "health_checks": [asdict(each) for each in sorted(record.checks, key=lambda c: c.host)],
        "migrations": [
            {"host": host, "migration": name, "outcome": outcome}
            for (host, name), outcome in record.migrations.items()
        ],
        "requests": [
            {"load_balancer": lb.name, **counts_of(log)} for lb, log in measured.logs.items()
        ],
        "sessions": [
            {"store": store, "before": old, "after": new} for store, (old, new) in sessions.items()
        ],
    }


def _story(run: Run, outcome: Outcome, measured: Measured, began: float) -> dict[str, object]:
    printed, phases = transcript_of(run.inventory.state), run.record.phases
    return {
        "interrupted": outcome.is_interrupted,
        # Asking Git would slow down a run that has nothing to do.
        "commit": run.commit() if outcome.changed_or_failed else None,
        "changes": changes(run.cluster.app, measured.before, measured.after),
        "plan": list(map(asdict, printed.plan)),
        "new_plan": list(map(asdict, printed.new_plan)),
        "steps": steps_over_time(printed.steps, phases, began, outcome.is_interrupted),
        "warnings": list(dict.fromkeys(printed.warnings)),
        "errors": list(dict.fromkeys(printed.errors)),
        "skipped_checks": list(map(asdict, skipped_checks(run))),
    }


def render_page(report: Mapping[str, object]) -> str:
    """Render the HTML page, which needs nothing but the content of the JSON file."""
    return render("reports/report.html.j2", report=report)


def write_report(run: Run, outcome: Outcome) -> None:
    """Print the measurements, and write both report files. A write error is only a warning."""
    lock, failure, changed_or_failed = outcome.lock, outcome.failure, outcome.changed_or_failed
    settings, began = run.settings, datetime.fromisoformat(lock.since)
    measured = measure(run, outcome, began.timestamp())
    seconds, summary = int((datetime.now(UTC) - began).total_seconds()), sentence(run, measured)
    if changed_or_failed:
        run.record.summary = summary
        logger.info(summary, extra={MEASURED: not outcome.is_interrupted})
    if not settings.report_folder:
        return
    report = {
        "what": lock.what,
        "who": lock.holder,
        "began": lock.since,
        "seconds": seconds,
        "outcome": f"failed: {failure}" if failure else "succeeded",
        "measured": summary if changed_or_failed else None,
        "nothing_to_do": not changed_or_failed,
        "kit_version": VERSION,
        **_story(run, outcome, measured, began.timestamp()),
        **_tables(run, measured, began.timestamp()),
        "timeline": requests_over_time(run, measured, began.timestamp(), seconds),
    }
    name = f"{settings.app_name}-{began:%Y%m%dT%H%M%SZ}-{run.command.work}"
    folder = Path(settings.report_folder)
    try:
        page = store_report(folder, name, render_page(report), json.dumps(report, indent=2) + "\n")
    except OSError as error:
        logger.warning(f"No report in {folder}: {error.strerror}. Set another report_folder.")
    else:
        logger.info(f"Report: {page}")
