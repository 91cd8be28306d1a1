"""Writes the report of a run on this machine, as JSON and as an HTML page."""

import json
import re
from contextlib import suppress
from dataclasses import asdict, dataclass, field
from datetime import UTC, datetime
from functools import cache
from itertools import zip_longest
from pathlib import Path
from time import monotonic

from gevent import Timeout, spawn
from pyinfra import logger

from roles.engine.member import Member
from roles.engine.steps.run import Outcome
from roles.engine.templates import render
from roles.engine.version import VERSION
from session_cluster.cluster.facts import HostFacts
from session_cluster.run.run import Run

# The run may have failed because a host doesn't respond.
WAIT_SECONDS = 15
COUNTS = re.compile(r"\d+ \d+ \d+")
Row = dict[str, object]


@dataclass(frozen=True)
class Check:
    """A health check that has run."""

    host: str
    check: str
    seconds: float
    passed: bool


@dataclass
class Record:
    """The health checks of a rollout, and the exercises of a drill."""

    checks: list[Check] = field(default_factory=list)
    exercises: list[dict[str, object]] = field(default_factory=list)

    def note_check(self, host: str, check: str, began: float, passed: bool) -> None:
        """Record a health check that has just ended; `began` is from the monotonic clock."""
        self.checks.append(Check(host, check, round(monotonic() - began, 2), passed))


@cache
def record_of(run: Run) -> Record:
    return Record()


def count_requests(run: Run, lb: Member) -> Row:
    """Count a load balancer's requests since its first facts."""
    variables = {"log_end": run.first_facts.get(lb, HostFacts()).log_end}
    result = run.ask(lb, "count_requests", variables, WAIT_SECONDS)
    counts = [int(n) for line in result.lines if COUNTS.fullmatch(line) for n in line.split()]
    names = ("served", "failed", "abandoned")
    return {"load_balancer": lb.name, **dict(zip_longest(names, counts))}


def _facts_now(run: Run) -> dict[Member, HostFacts]:
    members, found = [*run.cluster.app, *run.cluster.redis], {}
    for member in members:
        run.forget(member)
    with suppress(TimeoutError), Timeout(WAIT_SECONDS, TimeoutError):
        for member in members:
            if isinstance(facts := run.facts_or_error(member), HostFacts):
                found[member] = facts
    return found


def _in_memory(facts: HostFacts) -> int | None:
    """Return the sessions of a server's current and previous release; None if unknown."""
    counts = [slot.sessions for slot in facts.slots if slot.store not in ("", "clustered")]
    return None if None in counts or facts == HostFacts() else sum(filter(None, counts))


def _tables(run: Run, has_worked: bool) -> dict[str, list[Row]]:
    counting = [spawn(count_requests, run, lb) for lb in run.cluster.lb if has_worked]
    first = run.first_facts
    last = _facts_now(run) if has_worked else first
    before, after = ({m: each.get(m, HostFacts()) for m in run.members} for each in (first, last))
    in_redis = [
        max((n for s in all_facts.values() if (n := s.sessions_in_redis) is not None), default=None)
        for all_facts in (before, after)
    ]
    sessions = {
        **({"Redis": in_redis} if run.cluster.redis or run.settings.uses_redis else {}),
        **{m.name: [_in_memory(before[m]), _in_memory(after[m])] for m in run.cluster.app},
    }
    return {
        "exercises": record_of(run).exercises,
        "revisions": [
            {"host": m.name, "before": before[m].revision, "after": after[m].revision}
            for m in run.cluster.app
        ],
        "health_checks": [
            asdict(each) for each in sorted(record_of(run).checks, key=lambda each: each.host)
        ],
        "requests": [job.get() for job in counting],
        "sessions": [
            {"store": store, "before": old, "after": new} for store, (old, new) in sessions.items()
        ],
    }


def write_report(run: Run, outcome: Outcome) -> None:
    """Write both files; if that fails, print a warning."""
    lock, failure, has_worked = outcome.lock, outcome.failure, outcome.has_worked
    settings, began = run.settings, datetime.fromisoformat(lock.since)
    if not settings.report_folder:
        return
    report = {
        "what": lock.what,
        "who": lock.holder,
        "began": lock.since,
        "seconds": int((datetime.now(UTC) - began).total_seconds()),
        "outcome": f"failed: {failure}" if failure else "succeeded",
        "nothing_to_do": not has_worked,
        "kit_version": VERSION,
    }
    tables = _tables(run, has_worked)
    name = f"{settings.app_name}-{began:%Y%m%dT%H%M%SZ}-{run.work}.html"
    page = Path(settings.report_folder).expanduser() / name
    try:
        page.parent.mkdir(parents=True, exist_ok=True)
        page.write_text(render("reports/report.html.j2", report=report, tables=tables), "utf-8")
        page.with_suffix(".json").write_text(json.dumps({**report, **tables}, indent=2) + "\n")
    except OSError as error:
        logger.warning(f"No report in {page.parent}: {error.strerror}. Set another report_folder.")
    else:
        logger.info(f"Report: {page}")
