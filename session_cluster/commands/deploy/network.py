"""Checks connectivity between the hosts before a rollout, and to the site after the deploy."""

from collections.abc import Mapping
from functools import partial

from gevent.pool import Group
from pyinfra import logger
from pyinfra.api import FunctionCommand
from pyinfra.api.state import StateStage

from roles.engine.declared_script import Script
from roles.engine.member import Member, url_address
from roles.engine.pyinfra_internals import Stage, replace_stages
from roles.engine.ssh.route import SshRoute, read_route
from roles.engine.steps.changes import Commands, refuse, step
from session_cluster.commands.deploy.preflight import has_undeployed_role
from session_cluster.commands.deploy.site_check import site_check_of
from session_cluster.shared.cluster.connections import blocked_from, opening_advice
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.site import connection_error, reason, site_url

SCRIPT_SECONDS = 30


def _ask(run: Run, member: Member, script: Script, variables: Mapping[str, str]) -> list[str]:
    return run.ask(member, script, variables, SCRIPT_SECONDS).lines


def _route(run: Run, member: Member) -> SshRoute:
    return read_route(member.name, run.host(member).data.dict())


@step("Check that the hosts reach each other")
def check_connections(run: Run, member: Member) -> Commands:
    """Test the connections from and to each host that is getting a new role.

    The test runs only in pyinfra's execution stage. During planning it could fail needlessly,
    because the deploy hasn't yet opened the ports in the kit's firewall.
    """
    if run.stage != StateStage.Execute:
        return
    new = [each for each in run.members if has_undeployed_role(run.cluster, each, run.facts(each))]
    targets = run.members if member in new else new
    errors = []
    for blocked in blocked_from(partial(_ask, run), run.cluster, member, targets):
        if blocked.ports == [run.settings.second_port]:
            logger.warning(f"{blocked.advice} Until then, releases restart the app in place.")
        else:
            errors.append(blocked.advice)
    if errors:
        yield FunctionCommand(refuse, ("\n".join(errors),), {})


def site_port_error(run: Run, lb: Member) -> str | None:
    """Return an error message if the control machine can't reach a load balancer's site port.

    The check is skipped if SSH goes through a proxy, or if the site is behind a proxy (the setting
    trusted_proxies). In both setups, the port may be unreachable on purpose.
    """
    settings, route = run.settings, _route(run, lb)
    if route.proxy_command or settings.trusted_proxies:
        return None
    error = connection_error(route.address, settings.visitor_port)
    if error is None:
        return None
    return f"this machine can't connect to port {settings.visitor_port} ({reason(error)})"


def site_report(run: Run, lb: Member, address: str) -> tuple[bool, str]:
    """Return whether the site answers and this machine reaches it, and a line with its URL."""
    settings, statuses = run.reports.settings, site_check_of(run, lb).findings.statuses
    # With nginx_site, the app may be at another path, and a front end at this one.
    path = f"{settings.actuator.site}/"
    path = path if path in statuses else settings.public_path(path)
    url = f"{site_url(settings, url_address(address))}{path}"
    if error := connection_error(address, settings.visitor_port):
        return False, (
            f"{url} is deployed, but this machine can't connect to {address} ({reason(error)}). "
            f"{opening_advice(partial(_ask, run), lb, settings.listen_ports, None)} If the site is "
            "private on purpose, there is nothing to do."
        )
    if path not in statuses:
        return False, f"{url} is deployed, but the run has not seen it answer."
    where = f" at {address} (DNS was not checked)" if settings.site_host else ""
    return True, f"The site answers with status {statuses[path]}{where}: {url}"


def _show_site(run: Run) -> None:
    virtual_ip = run.settings.virtual_ip
    lbs = {virtual_ip or _route(run, lb).address: lb for lb in run.cluster.lb}
    for works, line in Group().map(lambda address: site_report(run, lbs[address], address), lbs):
        (logger.info if works else logger.warning)(f"--> {line}")


def show_site_at_end(run: Run) -> None:
    """Print the site's URL after a successful deploy, even if nothing changed."""

    def begin(set_stage: Stage, stage: StateStage) -> None:
        has_run = run.stage == StateStage.Execute
        set_stage(stage)
        if has_run and stage == StateStage.Disconnect:
            _show_site(run)

    replace_stages(run.inventory.state, lambda set_stage: partial(begin, set_stage))
