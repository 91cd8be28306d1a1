"""Starts a release next to the running one on all servers at once, and then moves the visitors.

Until all servers have passed their health checks, no visitor reaches the release. The load
balancers then switch in one reload (`settle` in roles/roll/steps.py), or with the first turn of a
server that restarts in place.
"""

from __future__ import annotations

from collections.abc import Mapping

from pyinfra.api.command import FunctionCommand
from pyinfra.api.host import Host
from pyinfra.api.state import State

from roles.app.spring import stop_seconds
from roles.engine.changes import Commands, change, run_step, show, step, step_variables
from roles.engine.member import Member
from roles.engine.scripts import ScriptResult, script_text
from roles.lb.steps import Rotation, load, maintenance_during
from roles.roll.beside_visits import begin_visits, visit_alone, visited
from roles.roll.failure import Outcome, RollFailure, TurnReport
from roles.roll.plan import BESIDE_STEP, END_STEP, RollPlan
from roles.roll.rehearsing import rehearse_beside
from roles.roll.side_by_side import next_port
from roles.roll.turn import MOST_REVISIONS, How, asked_revision, run_turn_script
from roles.run.run import Run
from roles.run.surveying import SESSIONS_METRIC

# In seconds: for the load balancers' check, and for a script that waits for no app.
REACH_TIMEOUT = 30
END_TIMEOUT = 60


def _variables(run: Run, member: Member) -> dict[str, str]:
    """Return the script variables for a server's second instance."""
    port = next_port(run.cluster.settings, run.readings.survey(member))
    return {"stop_seconds": str(_stop_seconds(run)), "next_port": str(port)}


def _stop_seconds(run: Run) -> int:
    settings = run.cluster.settings
    return stop_seconds(settings.spring_properties, settings.app_environment)


@step("Send no more visitors to the release before the current one")
def leave_older(run: Run, member: Member) -> Commands:
    """Let nginx forget older releases whose ports the new one needs: it isn't checked yet."""
    if member not in run.cluster.lb or run.failure is not None:
        return
    plan = run.decision.roll_plan()
    resuming = {server.name for server in plan.servers if server.resumes}
    needed = {
        f"{run.cluster.member(name).url_address}:{port}"
        for name, port in plan.beside.items()
        if name not in resuming
    }
    if needed.intersection(run.readings.survey(member).other_releases):
        maintenance = maintenance_during(run)
        rotation = Rotation(plan.during, plan.able(0), plan.ports(()), maintenance, drains=True)
        yield FunctionCommand(load, (run, member, rotation), {})


@step(BESIDE_STEP)
def start(run: Run, member: Member) -> Commands:
    """Start and check the release on a server; a failure is only stored."""
    if run.failure is None and member.name in run.decision.roll_plan().beside:
        yield FunctionCommand(_start, (run, member), {})


def _start(state: State, host: Host, run: Run, member: Member) -> bool:
    visits = begin_visits(run, member)
    how: How = "deploy" if run.work == "deploy" else "rollback"
    variables = {**asked_revision(run, member, how), **_variables(run, member)}
    report = run_turn_script(run, member, "start_beside", variables)
    if report.outcome == Outcome.HEALTHY:
        report = visited(run, visits, report.lines)
    else:
        visits.forget()
    run.reports[member.name] = report
    if report.refused or report.outcome in (Outcome.HEALTHY, Outcome.IN_PLACE):
        return show(host, ScriptResult(not report.refused, list(report.lines)))
    return True


def _places(run: Run) -> dict[str, str]:
    """Return the servers on which the release has started, by address and port."""
    return {
        f"{run.cluster.member(name).address}/{port}": name
        for name, port in _plan(run).beside.items()
    }


@step("Check that the load balancers reach it")
def reach(run: Run, member: Member) -> Commands:
    """Check the second port from each load balancer, which another firewall may block."""
    if member in run.cluster.lb and not _failed(run) and (places := _places(run)):
        yield FunctionCommand(_reach, (run, member, places), {})


def _reach(state: State, host: Host, run: Run, member: Member, places: Mapping[str, str]) -> bool:
    result = run.ask(member, "connections", {"endpoints": " ".join(places)}, REACH_TIMEOUT)
    unreached = [place for place in places if f"open {place}" not in result.lines]
    if not unreached:
        return True
    what = f"{member.name} does not reach the new release at {', '.join(unreached)}."
    cure = "Open these ports between the hosts, or set restarts to in_place."
    for place in unreached:
        run.reports[places[place]] = TurnReport(Outcome.IN_PLACE, (what, cure))
    return show(host, ScriptResult(True, [what, cure]))


def _plan(run: Run) -> RollPlan:
    """Return the plan; servers on which the release can't run next to the current one get turns."""
    if run.cluster.settings.restarts == "auto":
        reports = run.reports.items()
        found = {name for name, report in reports if report.outcome == Outcome.IN_PLACE}
        run.decision.restart_in_place(found)
    return run.decision.roll_plan()


def _failed(run: Run) -> bool:
    """Store the run's failure if a server has failed; return whether the run has failed."""
    failed = [
        name
        for name in _plan(run).beside
        if name in run.reports and run.reports[name].outcome != Outcome.HEALTHY
    ]
    if failed and run.failure is None:
        what = f"The new release failed on {' and '.join(failed)}."
        run.failure = _failure(run, failed[0], what, *run.reports[failed[0]].lines)
    return run.failure is not None


def _failure(run: Run, host: str, what: str, *lines: str) -> RollFailure:
    able = run.decision.roll_plan().able(0)
    then = "No visitor has reached it, and the servers go on as before."
    return RollFailure(host, (), what, lines, able, then, release_failed=True)


@step("Make it the main process, or stop it if a server has failed")
def end(run: Run, member: Member) -> Commands:
    """Complete the start of the release on a server, or take it back."""
    # Only servers on which the release was started have a report yet.
    if member.name in run.reports and not run.reports[member.name].refused:
        passes = not _failed(run) and member.name in _plan(run).beside
        yield FunctionCommand(_end, (run, member, passes), {})


def _end_old_variables(run: Run, member: Member) -> dict[str, str]:
    return {
        **step_variables(run),
        "actuator": run.cluster.settings.actuator.urls["actuator"],
        "url_address": member.url_address,
        "sessions_metric": SESSIONS_METRIC,
    }


def _end(state: State, host: Host, run: Run, member: Member, passes: bool) -> bool:
    plan, settings, survey = _plan(run), run.cluster.settings, run.readings.survey(member)
    variables = {
        **_variables(run, member),
        "how": "deploy" if run.work == "deploy" else "rollback",
        "revision": run.decision.revision_of(member),
        "passed": "yes" if passes else "",
        "linger": str(settings.linger_seconds) if member.name in plan.lingering else "",
        "left_profile": survey.sessions or "",
        "left_fingerprint": (survey.fingerprint or "") if survey.fresh else "",
        "keep_releases": str(settings.keep_releases),
        "most_revisions": str(MOST_REVISIONS),
    }
    result = change(run, host, "end_beside", variables, END_TIMEOUT)
    if not result.succeeded and not result.refused and run.failure is None:
        what = f"The new release could not take over on {member.name}."
        run.failure = _failure(run, member.name, what, *result.lines)
        return True
    return show(host, result)


@step(END_STEP)
def stop_old(run: Run, member: Member) -> Commands:
    """Stop the previous instance of a server, or let the host end it if it keeps visitors.

    Only now, because the load balancers have used it until here.
    """
    if member not in run.cluster.app or run.failure is not None:
        return
    plan, survey = run.decision.roll_plan(), run.readings.survey(member)
    if member.name in plan.lingering:
        if member.name in plan.beside or not survey.old_ends:
            text = script_text("end_old", _end_old_variables(run, member))
            variables = {"service": run.paths.previous_unit, "text": text}
            yield FunctionCommand(run_step, (run, "background", variables), {})
    elif member.name in plan.beside or survey.old_port:
        yield FunctionCommand(stop_previous, (run,), {})


def stop_previous(state: State, host: Host, run: Run) -> bool:
    """Stop the previous instance of a server when its open requests have ended."""
    drain, stop = run.cluster.settings.drain_timeout, _stop_seconds(run)
    variables = {"drain_timeout": str(drain), "stop_seconds": str(stop)}
    return run_step(state, host, run, "stop_old", variables, drain + stop + END_TIMEOUT)


def apply(run: Run, member: Member) -> None:
    """Start the release next to the running one where that is possible; every host calls this."""
    if run.cluster.settings.restarts != "in_place":
        leave_older(run, member)
        start(run, member)
        visit_alone(run, member)
        rehearse_beside(run, member)
        reach(run, member)
        end(run, member)
