"""Test visitors for a release that runs next to the current one."""

from __future__ import annotations

from math import ceil
from time import monotonic
from typing import TYPE_CHECKING

from pyinfra.api.command import FunctionCommand
from pyinfra.api.host import Host
from pyinfra.api.state import State

from roles.engine.changes import Commands, step
from roles.engine.member import Member
from roles.roll.failure import GATE, LOG, Gate, Outcome, TurnReport, failed_gate, with_root_cause
from roles.roll.turn import known_secrets
from roles.run.run import Run

if TYPE_CHECKING:
    from roles.roll.visits import Visits

LOG_TIMEOUT = 30


def begin_visits(run: Run, member: Member) -> Visits:
    """Return a server's test visitors, with a session of the running release if one is needed."""
    # Most runs start nothing, and the HTTP client takes long to load.
    from roles.roll.visits import Visits

    plan = run.decision.roll_plan()
    visits = Visits(run, member, plan.beside[member.name])
    was_clustered = run.readings.survey(member).sessions == "clustered"
    resumes = any(each.resumes for each in plan.servers if each.name == member.name)
    if was_clustered and run.decision.profile == "clustered" and not resumes:
        visits.write_probe()
    return visits


def visited(run: Run, visits: Visits, lines: tuple[str, ...] = ()) -> TurnReport:
    """Check the new release; return a report that begins with `lines`."""
    began = monotonic()
    if gate := visits.failed_gate(keeps_in_redis=run.decision.profile == "clustered"):
        since = {"seconds": str(ceil(monotonic() - began) + 1)}
        log = run.ask(visits.member, "new_log", since, LOG_TIMEOUT).lines or [LOG]
        cause = with_root_cause(log, known_secrets(run))
        return TurnReport(Outcome.RESTORED, (*lines, *visits.said, f"{GATE}{gate}", *cause))
    return TurnReport(Outcome.HEALTHY, (*lines, *visits.said))


@step("Repeat failed test visits, one server at a time")
def visit_alone(run: Run, member: Member) -> Commands:
    """If an app allows one session per user, the servers' visitors have logged each other out."""
    failed = [
        name
        for name, report in sorted(run.reports.items())
        if (failed_gate(report.lines) or "").startswith((Gate.SESSIONS, Gate.SMOKE))
    ]
    if failed and len(run.reports) > 1 and member.name == min(run.reports):
        yield FunctionCommand(_visit_alone, (run, failed), {})


def _visit_alone(state: State, host: Host, run: Run, names: list[str]) -> bool:
    for name in names:
        run.reports[name] = visited(run, begin_visits(run, run.cluster.member(name)))
        if run.reports[name].outcome != Outcome.HEALTHY:
            break
    return True
