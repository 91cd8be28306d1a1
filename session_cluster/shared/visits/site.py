"""Sends requests to the site from the control machine.

This module avoids httpx, because importing httpx would slow down every deploy.
"""

import socket
import ssl
from contextlib import closing
from http.client import HTTPConnection, HTTPException

from roles.agent.entrance.requests import ProbeRequest
from roles.agent.machine.network import PROBE, PROXY_PROTOCOL, TEST_HEADER
from roles.lb.settings import DEFAULT_PORTS
from session_cluster.shared.cluster.settings import Settings

CONNECT_SECONDS = 4


def site_url(settings: Settings, address: str) -> str:
    """Return the site's URL, with the load balancer's address if the site has no name."""
    host = settings.site_host or address
    is_default = settings.visitor_port == DEFAULT_PORTS[settings.scheme]
    return f"{settings.scheme}://{host}{'' if is_default else f':{settings.visitor_port}'}"


def connection_error(address: str, port: int) -> OSError | None:
    """Return why this machine can't connect to a port; None if it can."""
    try:
        socket.create_connection((address, port), CONNECT_SECONDS).close()
    except OSError as error:
        return error
    return None


def reason(error: Exception) -> str:
    return getattr(error, "strerror", None) or str(error)


def status_of(request: ProbeRequest, seconds: int) -> int | OSError | HTTPException:
    """Send a request from the control machine; return the HTTP status, or the exception.

    Unlike the code on the hosts, this function doesn't use curl, which may not be installed.
    """
    entrance = request.entrance
    headers = {
        "Host": entrance.origin.partition("://")[2],
        # Without this header, Spring Security would create a session for a protected page, to save
        # the request until after the login.
        "X-Requested-With": "XMLHttpRequest",
        TEST_HEADER: PROBE,
    }
    try:
        with closing(
            HTTPConnection(entrance.address.strip("[]"), entrance.port, seconds)
        ) as client:
            client.send(PROXY_PROTOCOL if entrance.has_proxy_protocol else b"")
            if entrance.has_tls:
                # Accept any certificate: the request contains no secret, and the `verify` command
                # checks the certificate.
                context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
                context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
                client.sock = context.wrap_socket(
                    client.sock, server_hostname=entrance.host.strip("[]")
                )
            client.request(request.method, request.path, headers=headers)
            with client.getresponse() as response:
                return response.status
    except (OSError, HTTPException) as error:
        return error
