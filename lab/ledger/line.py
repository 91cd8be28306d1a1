"""Connect a visitor to one load balancer, regardless of the host name in the URL."""

from collections.abc import Iterable
from dataclasses import dataclass
from socket import SO_RCVBUF, SOL_SOCKET
from typing import Any

import httpcore
import httpx

from roles.agent.machine.network import PROXY_PROTOCOL
from roles.engine.member import Member
from session_cluster.shared.visits.clients import trusting
from session_cluster.shared.visits.site import site_url
from session_cluster.verify.target import Target

# The receive buffer of a slow visitor, in bytes; the rest of a response waits at the load balancer.
SLOW_BUFFER = 16_384


@dataclass(frozen=True)
class Line:
    """The site's URL, the load balancer's address and port, and the visitor's `source` address.

    `certificate` is the trusted certificate for HTTPS, with its chain. `begins_with` is sent first
    on each connection.
    """

    url: str
    address: str
    port: int
    source: str | None = None
    certificate: bytes | None = None
    begins_with: bytes = b""

    def transport(self, fresh: bool, slow: bool) -> httpx.AsyncHTTPTransport:
        """Return a transport with one connection at a time: persistent, or `fresh` per request.

        It uses HTTP/1.1. When a load balancer announces at a reload that it will close an HTTP/2
        connection, httpx (h2 4.4.1) aborts the responses in progress; browsers do not.
        """
        context = trusting(self.certificate)
        transport = httpx.AsyncHTTPTransport(verify=context)
        # httpx has no argument for the network backend, so replace the pool that it would create.
        transport._pool = httpcore.AsyncConnectionPool(
            ssl_context=context,
            max_connections=1,
            max_keepalive_connections=0 if fresh else None,
            keepalive_expiry=None,
            local_address=self.source,
            network_backend=_FixedAddressBackend(self),
            socket_options=[(SOL_SOCKET, SO_RCVBUF, SLOW_BUFFER)] if slow else None,
        )
        return transport


class _FixedAddressBackend(httpcore.AsyncNetworkBackend):
    def __init__(self, line: Line) -> None:
        self._line, self._backend = line, httpcore.AnyIOBackend()

    async def connect_tcp(
        self,
        host: str,
        port: int,
        timeout: float | None = None,
        local_address: str | None = None,
        socket_options: Iterable[Any] | None = None,
    ) -> httpcore.AsyncNetworkStream:
        stream = await self._backend.connect_tcp(
            self._line.address, self._line.port, timeout, local_address, socket_options
        )
        if self._line.begins_with:
            await stream.write(self._line.begins_with)
        return stream

    async def sleep(self, seconds: float) -> None:
        await self._backend.sleep(seconds)


def line_to(target: Target, lb: Member, source: str | None) -> Line:
    """Return a line to a load balancer from a source address of this machine."""
    settings, address = target.cluster.settings, target.visitors_address(lb)
    return Line(
        url=site_url(settings, address),
        address=address.strip("[]"),
        port=settings.visitor_port,
        source=source,
        certificate=target.visitors_certificate(lb),
        begins_with=PROXY_PROTOCOL if settings.proxy_protocol else b"",
    )
