"""HTTP clients for test visitors: directly to an app server, or through a load balancer."""

import ssl
from collections.abc import Iterable
from typing import Any

import httpcore
import httpx
from paramiko import Transport

from roles.agent.machine.network import PROXY_PROTOCOL, TEST_HEADER
from roles.engine.member import Member
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.visits.forwarding import NO_TLS, Forwarding
from session_cluster.shared.visits.https_only import ClientBehindTls, may_be_behind_tls
from session_cluster.shared.visits.site import site_url
from session_cluster.shared.visits.visitor import cookie_jar

AS_TEST = {TEST_HEADER: "1"}


def trusting(certificate: bytes | None) -> ssl.SSLContext:
    """Return a TLS context that trusts the given PEM certificates, even without their root CA.

    If `certificate` is None, the context trusts nothing. Such a context is for clients that don't
    verify certificates, or that use plain HTTP. The system's CA certificates are never loaded,
    because loading them takes longer than all of a test visitor's requests together.
    """
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    if certificate is not None:
        context.load_verify_locations(cadata=certificate.decode())
        context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    return context


class LoadBalancerBackend(httpcore.NetworkBackend):
    """A network backend that ignores the URL's host and connects to a fixed load balancer.

    `begins_with` is sent first on each connection, and is used for the PROXY protocol header.
    """

    def __init__(self, address: str, port: int, begins_with: bytes = b"") -> None:
        self._address, self._port, self._begins_with = address, port, begins_with
        self._backend = httpcore.SyncBackend()

    def connect_tcp(
        self,
        host: str,
        port: int,
        timeout: float | None = None,
        local_address: str | None = None,
        socket_options: Iterable[Any] | None = None,
    ) -> httpcore.NetworkStream:
        stream = self._backend.connect_tcp(
            self._address, self._port, timeout, local_address, socket_options
        )
        if self._begins_with:
            stream.write(self._begins_with)
        return stream


class SiteTransport(httpx.HTTPTransport):
    """Connects through a network backend, optionally from a given source address."""

    def __init__(
        self, backend: httpcore.NetworkBackend, context: ssl.SSLContext, source: str | None = None
    ) -> None:
        super().__init__(verify=context)
        # httpx has no argument for a network backend, so replace the pool through which it sends
        # all requests.
        self._pool = httpcore.ConnectionPool(
            network_backend=backend, ssl_context=context, local_address=source
        )


def forwarded_headers(cluster: Cluster) -> dict[str, str]:
    """Return the headers that nginx adds to a proxied request, as configured in server.conf.j2."""
    lb, settings = cluster.lb[0], cluster.settings
    return {
        "X-Real-IP": lb.address,
        "X-Forwarded-For": lb.address,
        "X-Forwarded-Host": site_url(settings, lb.url_address).partition("://")[2],
        "X-Forwarded-Port": str(settings.visitor_port),
        "X-Forwarded-Proto": settings.scheme,
    }


def server_client(
    cluster: Cluster, server: Member, port: int, transport: Transport, seconds: float
) -> httpx.Client:
    """Return a client that connects to an app through the SSH connection to the app's host.

    Like a load balancer, the client uses plain HTTP and adds the X-Forwarded-* headers.
    """
    client = ClientBehindTls if may_be_behind_tls(cluster.settings) else httpx.Client
    return client(
        base_url=site_url(cluster.settings, cluster.lb[0].url_address),
        headers=forwarded_headers(cluster) | AS_TEST,
        cookies=cookie_jar(),
        transport=SiteTransport(Forwarding(transport, server.address, port), NO_TLS),
        timeout=seconds,
    )


def nginx_client(cluster: Cluster, transport: Transport, seconds: float) -> httpx.Client:
    """Return a client that reaches nginx through `transport`, an SSH connection to nginx's host."""
    settings, context = cluster.settings, trusting(None)
    # Skip certificate verification: SSH has authenticated the host, and the forwarded connection
    # goes to that host's loopback address.
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    begins_with = PROXY_PROTOCOL if settings.proxy_protocol else b""
    forwarding = Forwarding(transport, "127.0.0.1", settings.visitor_port, begins_with)
    return httpx.Client(
        # The same URL for each load balancer, so that a visitor's cookies apply to all of them.
        base_url=site_url(settings, cluster.lb[0].url_address),
        headers=AS_TEST,
        cookies=cookie_jar(),
        transport=SiteTransport(forwarding, context),
        timeout=seconds,
    )


def lb_client(
    settings: Settings,
    address: str,
    source: str | None,
    seconds: float,
    certificate: bytes | None = None,
) -> httpx.Client:
    """Return a client that connects to a load balancer from a source address of this machine.

    `address` is the load balancer's address, in brackets if it is IPv6. Over HTTPS, the client
    trusts `certificate` and its chain.
    """
    context = trusting(certificate)
    # Skip the host name check if the operator manages both the server blocks (nginx_site) and the
    # certificate files on the hosts. Such a site may have no host name. The URL then contains the
    # load balancer's address, which the certificate is unlikely to cover.
    context.check_hostname = not (settings.nginx_site and settings.has_certificate_on_hosts)
    return httpx.Client(
        base_url=site_url(settings, address),
        cookies=cookie_jar(),
        transport=SiteTransport(load_balancer(settings, address), context, source),
        timeout=seconds,
    )


def load_balancer(settings: Settings, address: str) -> LoadBalancerBackend:
    """Return the network backend for a load balancer. An IPv6 `address` may be in brackets."""
    begins_with = PROXY_PROTOCOL if settings.proxy_protocol else b""
    return LoadBalancerBackend(address.strip("[]"), settings.visitor_port, begins_with)
