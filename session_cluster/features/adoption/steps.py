"""Stops or drains the old app after an adoption."""

from collections.abc import Iterator

from pyinfra.api.state import StateStage

from roles.agent.limits import BUSY_TIMEOUT, OLD_STOP_SECONDS
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, script_step, step
from session_cluster.features.adoption.declarations import adoption_facts
from session_cluster.features.adoption.old_apps import OLD_APP_UNCOUNTED, old_apps
from session_cluster.features.adoption.settings import old_addresses
from session_cluster.features.adoption.state import (
    ends_draining,
    is_done,
    keeps_visitors,
    name_of,
    running_apps,
)
from session_cluster.rollout.plan.advice import stop_draining_command
from session_cluster.shared.reports.record import record_of
from session_cluster.shared.run.run import Run


@step("Stop the old app, or let it drain")
def end_old_app(run: Run, member: Member) -> Commands:
    facts = run.facts(member)
    if not adoption_facts(facts).old_apps or not is_done(run):
        return
    drains = keeps_visitors(run)
    if drains and adoption_facts(facts).old_apps.keys() <= set(facts.old_draining):
        return
    if not drains and facts.old_draining and run.stage == StateStage.Execute:
        record_of(run).note_uncounted_loss(OLD_APP_UNCOUNTED)
    # Import late, because this loads the adoption's part of the agent.
    from session_cluster.features.adoption.actions import call_for

    call = call_for(run, member, "drain_old" if drains else "stop_old")
    yield script_step(run, *call, BUSY_TIMEOUT + 2 * OLD_STOP_SECONDS)


def _running_old_app_names(run: Run) -> str:
    """Return the names of the old apps that still run after a completed adoption."""
    if not old_addresses(run.settings) or not is_done(run):
        return ""
    return " and ".join(name_of(run, each) for each in running_apps(run))


def announced_old_apps(run: Run) -> Iterator[str]:
    names = _running_old_app_names(run)
    if names and keeps_visitors(run):
        yield (
            f"Visitors from before the adoption stay with {names}, whatever this run deploys. "
            f"{stop_draining_command(run.decision.profile)} ends their sessions."
        )
    elif names:
        yield f"Stops {names}."


def announced_open_ports(run: Run) -> Iterator[str]:
    """Yield a reminder of the firewall rules that only a rollback to the old site still needs."""
    ports = [
        f"port {each.port} on {each.member.name}"
        for each in old_apps(run.cluster)
        if adoption_facts(run.facts(each.member)).is_firewall_loaded
    ]
    if ports and run.command.installs_jar and is_done(run) and not running_apps(run):
        yield (
            f"The old app has stopped, but the firewall leaves {' and '.join(ports)} open to "
            "everyone. Once you need no rollback to it, remove adopt_apps and adopt_nginx."
        )


def lost_with_old_apps(run: Run) -> Iterator[str]:
    if ends_draining(run) and (names := _running_old_app_names(run)):
        yield f"The sessions in {names} end."
