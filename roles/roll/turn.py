"""One app server's turn: update it, or roll it back."""

from __future__ import annotations

import os
from collections.abc import Mapping
from dataclasses import replace
from typing import TYPE_CHECKING, Literal

from pyinfra.api.host import Host
from pyinfra.api.state import State

from roles.app.environment import render_lines
from roles.app.spring import stop_seconds
from roles.engine.changes import change, show
from roles.engine.member import Member
from roles.engine.scripts import BUSY_TIMEOUT, ScriptResult
from roles.redis.app_environment import redis_place, redis_speech
from roles.roll.failure import Outcome, TurnReport, read_turn, turn_failed, with_root_cause
from roles.roll.rehearsing import can_rehearse, gate_after, rehearsal, rehearses
from roles.roll.remaining import remaining
from roles.run.run import Run
from roles.visits.journey import variables as variables_of_journey

if TYPE_CHECKING:
    from roles.roll.visits import Visits

# What a turn needs in addition to the configured time limits, in seconds.
TURN_ALLOWANCE = 30
# The drain in seconds, if the wait for nginx's old workers has already used drain_timeout.
LEAST_DRAIN = 1
# Settings change more often than releases, so `keep_releases` doesn't limit the revisions.
MOST_REVISIONS = 50

# Deploy: the configured release and settings. Rollback: a revision that the server has stored.
# Restore: undo the last turn.
How = Literal["deploy", "rollback", "restore"]


def run_turn(run: Run, member: Member, how: How) -> TurnReport:
    """Update an app server and check it; if it fails, it returns to its last healthy revision."""
    # Most runs have no turns, and the HTTP client takes long to load.
    from roles.roll.visits import Visits

    visits = Visits(run, member)
    report = _try_out(run, member, how, visits)
    if report.outcome == Outcome.RESTORED and not report.refused:
        visits.warm_up_again()
    return report


def _try_out(run: Run, member: Member, how: How, visits: Visits) -> TurnReport:
    was_clustered = run.readings.survey(member).sessions == "clustered"
    # A restored revision needn't read sessions of the one that failed.
    if was_clustered and run.decision.profile == "clustered" and how != "restore":
        visits.write_probe()
    report = _switch(run, member, how)
    if report.outcome != Outcome.HEALTHY or report.refused:
        visits.forget()
        return report
    failed_gate = visits.failed_gate(keeps_in_redis=run.decision.profile == "clustered")
    if how != "restore" and can_rehearse(failed_gate) and rehearses(run):
        plan = run.decision.roll_plan()
        unchanged = plan.names.difference(plan.had_turn(plan.turn_of(member.name) + 1))
        rehearsed = rehearsal(run, member, run.cluster.settings.app_port, unchanged)
        visits.said += rehearsed.lines
        failed_gate = gate_after(rehearsed, failed_gate)
    verdict = run_turn_script(
        run,
        member,
        "verdict",
        {
            "how": how,
            "keep_releases": str(run.cluster.settings.keep_releases),
            "most_revisions": str(MOST_REVISIONS),
            "failed_gate": failed_gate or "",
        },
    )
    return replace(verdict, lines=(*report.lines, *visits.said, *verdict.lines))


def _switch(run: Run, member: Member, how: How) -> TurnReport:
    """Drain the server, install the revision, restart the app and wait until it is ready."""
    drain = {"drain_timeout": str(_rest_of_the_drain(run, member))}
    return run_turn_script(run, member, "turn", {**asked_revision(run, member, how), **drain})


def asked_revision(run: Run, member: Member, how: How) -> dict[str, str]:
    """Return the revision that a server should run, as script variables."""
    texts = dict.fromkeys(("environment", "properties", "unit_text"), "")
    return {
        **(run.decision.app_files(member) if how == "deploy" else texts),
        "how": how,
        "release": run.decision.release,
        "redis_password": run.decision.redis_password() or "",
        "redis_place": _redis_place(run),
    }


def _redis_place(run: Run) -> str:
    """Return the environment lines with the address of the kit's Redis; "" if there is none."""
    cluster, password = run.cluster, run.decision.redis_password()
    if not cluster.redis or password is None or cluster.settings.redis_address:
        return ""
    speech = redis_speech(cluster.settings.redis_tls, run.decision.redis_authority())
    return render_lines({**redis_place(cluster, password), **speech})


def _rest_of_the_drain(run: Run, member: Member) -> int:
    """Return how long to wait for open requests, in seconds."""
    waited = member.name in run.waited_for
    run.waited_for.discard(member.name)
    return LEAST_DRAIN if waited else run.cluster.settings.drain_timeout


def run_turn_script(
    run: Run, member: Member, script: str, variables: Mapping[str, str]
) -> TurnReport:
    """Run a script that updates a server, and return its report."""
    settings = run.cluster.settings
    common = {
        "revision": run.decision.revision_of(member),
        "url_address": member.url_address,
        "port": str(settings.app_port),
        "readiness": settings.actuator.urls["readiness"],
        "start_timeout": str(settings.start_timeout),
        "readiness_timeout": str(settings.readiness_timeout),
    }
    # Each may stop and start the app twice: the new revision, then the previous one.
    stop = stop_seconds(settings.spring_properties, settings.app_environment)
    limits = settings.drain_timeout + 2 * (
        stop + settings.start_timeout + settings.readiness_timeout
    )
    timeout = BUSY_TIMEOUT + limits + TURN_ALLOWANCE
    result = change(run, run.host(member), script, {**common, **variables}, timeout)
    return read_turn(
        result.succeeded, with_root_cause(result.lines, known_secrets(run)), result.refused
    )


def known_secrets(run: Run) -> list[str]:
    """Return the secrets on this machine that an app might log."""
    settings = run.cluster.settings
    names = [*settings.app_secrets, *variables_of_journey(settings.journey)]
    return [run.decision.redis_password() or "", *(os.environ.get(name, "") for name in names)]


def end_turn(run: Run, member: Member, report: TurnReport) -> None:
    """Store a server's report, and the run's failure if a server of its batch has failed."""
    plan = run.decision.roll_plan()
    turn = plan.turn_of(member.name)
    run.reports[member.name] = report
    ended = {name: run.reports[name] for name in plan.turns[turn] if name in run.reports}
    if any(each.outcome != Outcome.HEALTHY for each in ended.values()):
        run.failure = turn_failed(plan, turn, ended, remaining(run, turn))


def take_turn(state: State, host: Host, run: Run, member: Member) -> bool:
    """Update a server; a failure is only stored, so that the load balancers are corrected first.

    A refused turn fails at once: it hasn't begun, so there is nothing to correct.
    """
    report = run_turn(run, member, "deploy" if run.work == "deploy" else "rollback")
    if not report.refused:
        end_turn(run, member, report)
    if report.refused or report.outcome == Outcome.HEALTHY:
        return show(host, ScriptResult(not report.refused, list(report.lines)))
    return True
