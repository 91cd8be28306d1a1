"""Checks that the hosts of a new site can be deployed, without changing them."""

from collections.abc import Iterator
from pathlib import Path

import click

from roles.app.artifact import Artifact
from roles.app.java import java_error
from roles.engine.inventory_file import last_error, run_kit
from roles.engine.member import Member
from session_cluster.commands.deploy.preflight import preflight_errors
from session_cluster.shared.cluster.connections import blocked_from, opening_advice
from session_cluster.shared.cluster.facts import HostFacts, parse_facts
from session_cluster.shared.cluster.public_links import added_links_error
from session_cluster.shared.run.gathering import FACTS_SCRIPT, fact_variables
from session_cluster.shared.visits.site import connection_error
from session_cluster.verify.target import Target, open_target


def host_errors(inventory: Path, artifact: Artifact) -> Iterator[str]:
    """Yield what must be fixed on the hosts and between them."""
    with open_target(str(inventory)) as target:
        if errors := target.connect():
            yield from errors
            return
        members = target.cluster.members
        if unprivileged := [m.name for m in members if not _is_root(target, m)]:
            yield (
                f"{', '.join(unprivileged)}: the SSH user can't run commands as root. If sudo asks "
                "for a password, set sudo_password_from in group_data/."
            )
            return
        for member in members:
            yield from (f"{member.name}: {each}" for each in _obstacles(target, member, artifact))
        yield from _network_errors(target)


def facts_of_hosts(inventory: Path) -> list[HostFacts]:
    """Return the facts of each host on which the SSH user can run commands as root.

    The list is empty if the SSH login fails on any host. This function doesn't report failures of
    SSH or sudo, because `host_errors` reports them.
    """
    with open_target(str(inventory)) as target:
        members = () if target.connect() else target.cluster.members
        return [_facts(target, member) for member in members if _is_root(target, member)]


def _is_root(target: Target, member: Member) -> bool:
    return bool(target.host(member).run("id -u").stdout.strip() == "0")


def _facts(target: Target, member: Member) -> HostFacts:
    variables = {**target.paths.variables, **fact_variables(target.cluster, member)}
    return parse_facts(target.ask(member, FACTS_SCRIPT, variables))


def _obstacles(target: Target, member: Member, artifact: Artifact) -> Iterator[str]:
    """Yield the reasons why a deploy would refuse this host.

    `init` normally ends with `deploy --dry`, which repeats these checks. But `init` skips the dry
    run if the app or its settings have errors. This function reports the host's problems even then,
    so that the user can fix everything at once.
    """
    cluster, facts = target.cluster, _facts(target, member)
    yield from preflight_errors(cluster, member, facts, artifact)
    if member in cluster.app and (error := java_error(cluster.settings, facts, artifact)):
        yield error


def _network_errors(target: Target) -> Iterator[str]:
    cluster = target.cluster
    facts = {member: _facts(target, member) for member in cluster.members}
    if refusal := added_links_error(cluster, facts.__getitem__):
        yield f"With this inventory, {refusal}"
    # Don't test connections to hosts on which the kit has installed its firewall for another app.
    # That firewall may still block the new site's ports. The deploy will open and test these ports.
    members = [each for each in cluster.members if not facts[each].has_kits_firewall]
    for source in cluster.members:
        yield from (each.advice for each in blocked_from(target.ask, cluster, source, members))
    port = cluster.settings.visitor_port
    for lb in filter(members.__contains__, cluster.lb):
        error = connection_error(target.logins[lb.name].route.address, port)
        # Nothing listens yet, so "connection refused" means that the port is reachable. For an
        # unreachable port, print a note instead of failing, because the site may be private.
        if error and not isinstance(error, ConnectionRefusedError):
            advice = opening_advice(target.ask, lb, [port], None)
            click.echo(f"\nNote: this machine can't connect to port {port} of {lb.name}. {advice}")


def deploy_error(inventory: Path) -> str | None:
    """Run `deploy --dry` and return its error, or None if it succeeds."""
    ended = run_kit(["deploy", "--dry", str(inventory.absolute())])
    return last_error(ended) if ended.returncode else None
