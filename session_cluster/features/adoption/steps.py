"""Stops or drains the old app after an adoption, and describes that for the plan."""

from collections.abc import Iterator

from pyinfra.api.state import StateStage

from roles.agent.limits import BUSY_TIMEOUT, OLD_STOP_SECONDS
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, script_step, step
from roles.lb.old_files import adopted_files, remaining_files
from roles.lb.own_site import with_host_files
from session_cluster.features.adoption.known_differences import (
    FORWARDED_HEADERS,
    actuator_difference,
    may_be_behind_proxy,
    replaced_directives,
)
from session_cluster.features.adoption.old_apps import OLD_APP_UNCOUNTED, old_apps
from session_cluster.features.adoption.state import (
    ends_draining,
    is_done,
    keeps_visitors,
    name_of,
    running_apps,
)
from session_cluster.rollout.plan.advice import stop_draining_command
from session_cluster.shared.output.plan import ToDo
from session_cluster.shared.run.run import Run


@step("Stop the old app, or let it drain")
def end_old_app(run: Run, member: Member) -> Commands:
    facts = run.facts(member)
    if not facts.old_apps or not is_done(run):
        return
    drains = keeps_visitors(run)
    if drains and facts.old_apps.keys() <= set(facts.old_draining):
        return
    if not drains and facts.old_draining and run.stage == StateStage.Execute:
        run.record.note_uncounted_loss(OLD_APP_UNCOUNTED)
    # Import late, because this loads the adoption's part of the agent.
    from session_cluster.features.adoption.actions import call_for

    call = call_for(run, member, "drain_old" if drains else "stop_old")
    yield script_step(run, *call, BUSY_TIMEOUT + 2 * OLD_STOP_SECONDS)


def _running_old_app_names(run: Run) -> str:
    """Return the names of the old apps that still run after a completed adoption."""
    if not run.settings.adopt_apps or not is_done(run):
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
        if run.facts(each.member).has_general_firewall
    ]
    if ports and run.command.installs_jar and is_done(run) and not running_apps(run):
        yield (
            f"The old app has stopped, but the firewall leaves {' and '.join(ports)} open to "
            "everyone. Once you need no rollback to it, remove adopt_apps and adopt_nginx."
        )


def lost_with_old_apps(run: Run) -> Iterator[str]:
    if ends_draining(run) and (names := _running_old_app_names(run)):
        yield f"The sessions in {names} end."


def nginx_warnings(run: Run) -> Iterator[str]:
    settings = run.settings
    for facts in map(run.facts, run.cluster.lb):
        if not (settings.own_site and adopted_files(settings, facts)):
            continue
        own = with_host_files(settings.own_site, remaining_files(settings, facts))
        yield from actuator_difference(run.decision.new_artifact, settings.public_endpoints)
        yield from replaced_directives(own)
        if may_be_behind_proxy(own) and not settings.trusted_proxies:
            yield ToDo(FORWARDED_HEADERS)
