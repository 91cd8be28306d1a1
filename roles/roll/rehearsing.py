"""Decides when and where a run rehearses its release, and what follows for the health checks."""

from collections.abc import Collection
from dataclasses import replace
from time import monotonic

from gevent import spawn
from pyinfra.api.command import FunctionCommand
from pyinfra.api.host import Host
from pyinfra.api.state import State

from roles.engine.changes import Commands, step
from roles.engine.member import Member
from roles.rehearsal.plan import Verdict
from roles.roll.failure import GATE, Gate, Outcome, TurnReport, failed_gate
from roles.roll.server_state import ServerState
from roles.run.run import Run


def _replaced(run: Run) -> list[ServerState]:
    """Return the servers whose sessions in Redis the run hands over to another revision."""
    settings = run.cluster.settings
    if not settings.rehearsal_sessions or run.work == "rotation":
        return []
    return [
        server
        for server in run.decision.roll_plan().servers
        if server.sessions == run.decision.profile == "clustered"
        and server.healthy is False
        and not server.resumes
    ]


def rehearses(run: Run) -> bool:
    return bool(_replaced(run))


def announced_rehearsal(run: Run) -> list[str]:
    most = run.cluster.settings.rehearsal_sessions
    return [f"Rehearses with copies of up to {most} live sessions first."] if rehearses(run) else []


def can_rehearse(gate: str | None) -> bool:
    """Return whether a release works; if it can't read one session, a rehearsal shows how many."""
    return gate is None or gate.startswith(Gate.SESSIONS)


def rehearsal(run: Run, member: Member, port: int, unchanged: Collection[str]) -> Verdict:
    """Return the run's verdict; only the first caller rehearses, and gets the lines.

    The release runs at a port of `member`. `unchanged` are the servers that still run the old one.
    """
    # Most runs don't rehearse, and the HTTP client takes long to load.
    from roles.rehearsal.pages import Instance
    from roles.rehearsal.steps import rehearse

    if run.rehearsal is not None:
        return replace(run.rehearsal.get(), lines=())
    old = (
        Instance(run.cluster.member(server.name), server.port)
        for server in _replaced(run)
        if server.name in unchanged and server.answers and server.port
    )
    began = monotonic()
    run.rehearsal = spawn(rehearse, run, Instance(member, port), next(old, None))
    verdict = run.rehearsal.get()
    run.note_check(member, Gate.REHEARSAL, began, not verdict.error)
    return verdict


def gate_after(verdict: Verdict, gate: str | None) -> str | None:
    """Return the gate that a server fails: real sessions count more than the test visitor's."""
    if verdict.error:
        return f"{Gate.REHEARSAL}: {verdict.error} {verdict.advice}".rstrip()
    return None if verdict.tolerates else gate


def _started(run: Run) -> dict[str, TurnReport]:
    """Return the reports of the servers that have started the release next to the running one."""
    return {name: each for name, each in run.reports.items() if each.outcome != Outcome.IN_PLACE}


def _works(report: TurnReport) -> bool:
    gate = failed_gate(report.lines)
    return can_rehearse(gate) if gate else report.outcome == Outcome.HEALTHY


@step("Rehearse it with copies of live sessions")
def rehearse_beside(run: Run, member: Member) -> Commands:
    """Rehearse on one server, when the release runs on all; a failure is only stored."""
    started = _started(run)
    is_first = member.name == min(started, default=None)
    if is_first and all(map(_works, started.values())) and rehearses(run):
        yield FunctionCommand(_rehearse_beside, (run, member), {})


def _rehearse_beside(state: State, host: Host, run: Run, member: Member) -> bool:
    plan = run.decision.roll_plan()
    verdict = rehearsal(run, member, plan.beside[member.name], plan.names)
    for line in verdict.lines:
        host.log(line)
    for name, report in _started(run).items():
        if verdict.error:
            lines = (*report.lines, f"{GATE}{gate_after(verdict, None)}")
            run.reports[name] = TurnReport(Outcome.RESTORED, lines)
        elif verdict.tolerates:
            run.reports[name] = TurnReport(Outcome.HEALTHY, ())
    return True
