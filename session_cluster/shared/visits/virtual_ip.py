"""Checks that the site answers at the virtual address."""

import time

import httpx

from roles.engine.member import url_address
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.clients import LoadBalancer, SiteTransport, trusting
from session_cluster.shared.visits.site import PROXY_PROTOCOL

# Time limits for the address to appear, and for one request, in seconds.
PATIENCE, REQUEST_SECONDS = 12, 2
INTERVAL = 0.3


def unanswered(run: Run) -> str | None:
    """Report that nginx does not answer at the virtual address; None if it does, or there is none.

    This machine may not be able to reach the address, for example from behind a bastion. Then an
    app server sends the request, if possible one that is not a load balancer too.
    """
    settings = run.settings
    if not settings.virtual_ip:
        return None
    limit = time.monotonic() + PATIENCE
    while True:
        if (here := _ask_here(run)) is None or (there := _ask_there(run)) is None:
            return None
        if time.monotonic() > limit:
            return (
                f"The site does not answer at virtual_ip {settings.virtual_ip}, port "
                f"{settings.http_port}: tried from this machine ({here}) and from {there}. Check "
                "that the network lets addresses move between hosts (clouds often don't), and that "
                "firewalls allow VRRP (protocol 112) between the load balancers."
            )
        time.sleep(INTERVAL)


def _ask_here(run: Run) -> str | None:
    settings = run.settings
    prefix = PROXY_PROTOCOL if settings.proxy_protocol else b""
    lb = LoadBalancer(settings.virtual_ip, settings.http_port, prefix)
    transport = SiteTransport(lb, trusting(None))
    try:
        with httpx.Client(transport=transport, timeout=REQUEST_SECONDS) as client:
            status = client.get(f"http://{run.paths.check_name}").status_code
    except httpx.HTTPError as error:
        return str(error) or type(error).__name__
    return None if status == httpx.codes.NO_CONTENT else f"status {status}"


def _ask_there(run: Run) -> str | None:
    settings, servers = run.settings, run.cluster.app
    server = next((each for each in servers if each not in run.cluster.lb), servers[0])
    variables = {
        "url": f"http://{url_address(settings.virtual_ip)}:{settings.http_port}/",
        "by_proxy": "--haproxy-protocol" if settings.proxy_protocol else "",
        "patience": str(REQUEST_SECONDS),
    }
    result = run.ask(server, "asks_nginx", variables, timeout=5 * REQUEST_SECONDS)
    return None if result.succeeded else f"{server.name} ({' '.join(result.lines) or 'no answer'})"
