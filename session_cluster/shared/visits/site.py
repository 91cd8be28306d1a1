"""Requests the site from this machine. It avoids httpx, which would slow down every deploy."""

import socket
import ssl
from contextlib import closing
from http.client import HTTPConnection, HTTPException

from roles.agent.machine.network import PROBE, TEST_HEADER
from roles.engine.member import url_address
from roles.lb.settings import DEFAULT_PORTS
from session_cluster.shared.cluster.settings import Settings

# The start of a connection with the PROXY protocol, version 1. UNKNOWN means that the client's
# address is the one that connects.
PROXY_PROTOCOL = b"PROXY UNKNOWN\r\n"
CONNECT_SECONDS, RESPONSE_SECONDS = 4, 15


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


def request_start_page(settings: Settings, address: str) -> int | OSError | HTTPException:
    """Return the start page's status at a load balancer's address, or why there is none."""
    headers = {
        "Host": site_url(settings, url_address(address)).partition("://")[2],
        # Otherwise Spring Security creates a session, to continue the request after a login.
        "X-Requested-With": "XMLHttpRequest",
        TEST_HEADER: PROBE,
    }
    try:
        with closing(HTTPConnection(address, settings.visitor_port, RESPONSE_SECONDS)) as client:
            client.send(PROXY_PROTOCOL if settings.proxy_protocol else b"")
            if settings.uses_tls:
                # The request has no secret, and the verification checks the certificate.
                context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
                context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
                client.sock = context.wrap_socket(client.sock, server_hostname=settings.site_host)
            client.request("GET", f"{settings.actuator.site}/", headers=headers)
            with client.getresponse() as response:
                return response.status
    except (OSError, HTTPException) as error:
        return error
