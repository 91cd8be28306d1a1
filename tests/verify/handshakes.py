"""Opens TLS connections to a load balancer with the site's name, without HTTP."""

import socket
import ssl
from collections.abc import Iterator
from contextlib import contextmanager

from roles.agent.machine.network import PROXY_PROTOCOL
from roles.engine.member import Member
from session_cluster.verify.target import Target
from tests.verify.smoke import SECONDS


@contextmanager
def connected(
    target: Target, lb: Member, context: ssl.SSLContext, session: ssl.SSLSession | None = None
) -> Iterator[ssl.SSLSocket]:
    """Connect to a load balancer; with a `session`, resume it."""
    settings = target.cluster.settings
    address = (target.visible_address(lb).strip("[]"), settings.visitor_port)
    with socket.create_connection(address, timeout=SECONDS) as plain:
        if settings.proxy_protocol:
            plain.sendall(PROXY_PROTOCOL)
        name = settings.site_host
        with context.wrap_socket(plain, server_hostname=name, session=session) as connection:
            yield connection


def handshake_command(target: Target, lb: Member) -> str:
    """Return a command that makes the same TLS handshake as the verification."""
    settings, address = target.cluster.settings, target.visible_address(lb)
    destination = f"{address}:{settings.visitor_port}"
    name = f" -servername {settings.site_host}" if settings.site_host else ""
    return f"openssl s_client -connect {destination}{name}"
