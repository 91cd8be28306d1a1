"""Checks that nginx responds at the virtual IP."""

import json
import time

from roles.agent.entrance.requests import Entrance, ProbeRequest
from roles.agent.machine.network import ProbeResponse
from roles.agent.queries import ask_address
from roles.engine.agent import call_of
from roles.engine.member import url_address
from roles.engine.replies import NoReply, reply_in
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.site import reason, status_of

# How long to keep retrying until the virtual IP responds, and the timeout of each attempt.
VIRTUAL_IP_WAIT_SECONDS, REQUEST_SECONDS = 12, 2
INTERVAL = 0.3


def unanswered(run: Run) -> str | None:
    """Return an error message if a virtual IP is configured, but nginx doesn't respond at it.

    The control machine may be unable to reach the address, for example from behind a bastion. As a
    fallback, an app server sends the request, preferably a server that isn't also a load balancer.
    """
    settings = run.settings
    if not settings.virtual_ip:
        return None
    limit = time.monotonic() + VIRTUAL_IP_WAIT_SECONDS
    while True:
        if (here := _error_from_control_machine(run)) is None or (
            there := _error_from_app_server(run)
        ) is None:
            return None
        if time.monotonic() > limit:
            return (
                f"The site does not answer at virtual_ip {settings.virtual_ip}, port "
                f"{settings.http_port}: tried from this machine ({here}) and from {there}. Check "
                "that the network lets addresses move between hosts (clouds often don't), and that "
                "firewalls allow VRRP (protocol 112) between the load balancers."
            )
        time.sleep(INTERVAL)


def _health_check(run: Run) -> ProbeRequest:
    """Return a health check request, to which nginx responds with 204 without calling the app."""
    settings, address = run.settings, url_address(run.settings.virtual_ip)
    entrance = Entrance(
        run.paths.check_name,
        address,
        settings.http_port,
        has_proxy_protocol=settings.proxy_protocol,
    )
    return ProbeRequest(entrance, "/")


def _error_from_control_machine(run: Run) -> str | None:
    status = status_of(_health_check(run), REQUEST_SECONDS)
    if isinstance(status, Exception):
        return reason(status)
    return None if status == 204 else f"status {status}"


def _error_from_app_server(run: Run) -> str | None:
    servers = run.cluster.app
    server = next((each for each in servers if each not in run.cluster.lb), servers[0])
    remote = ask_address.RemoteRequest(json.dumps(_health_check(run)), REQUEST_SECONDS)
    result = run.ask(server, *call_of(ask_address.main, remote), 5 * REQUEST_SECONDS)
    response = reply_in(ProbeResponse, result)
    if isinstance(response, NoReply):
        return f"{server.name} ({response.reason})"
    return None if response.status == 204 else f"{server.name} ({response.shown_status})"
