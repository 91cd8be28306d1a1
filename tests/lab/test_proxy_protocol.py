"""With the PROXY protocol, a TCP proxy sends its visitor's address in a line of its own."""

import json
from collections.abc import Iterator
from socket import create_connection

import httpx
import pytest

from session_cluster.shared.visits.clients import LoadBalancerBackend, SiteTransport, trusting
from tests.lab.mirror import SECONDS, Headers, Mirror, Seen, mirror, read_seen, sources
from tests.lab.settled import Settled

VISITOR = "198.51.100.7"
FORGED = {
    "X-Forwarded-For": "192.0.2.9",
    "X-Forwarded-Proto": "https",
    "X-Forwarded-Host": "evil.example",
    "X-Forwarded-Port": "444",
}


@pytest.fixture(scope="module")
def site(either: Settled) -> Iterator[Mirror]:
    rig = either.after_a_deploy()
    trusted = f"trusted_proxies={json.dumps(sources(rig)[-1:])}"
    with mirror(rig, trusted, "proxy_protocol=true") as app:
        yield app


def proxy_line(port: int) -> bytes:
    """Return the line of a proxy whose visitor connected to that port."""
    return f"PROXY TCP4 {VISITOR} 203.0.113.1 50000 {port}\r\n".encode()


def seen_by_app(site: Mirror, source: str, line: bytes, headers: Headers | None = None) -> Seen:
    """Return what the app sees of a request on a connection that starts with this line."""
    transport = SiteTransport(
        LoadBalancerBackend(site.address, site.port, line), trusting(None), source
    )
    with httpx.Client(transport=transport, timeout=SECONDS) as client:
        return read_seen(client.get("http://shop.example/seen", headers=headers))


def test_proxy_line_from_trusted_proxy_overrides_headers(site: Mirror) -> None:
    proxy = site.sources[-1]
    for port, scheme in ((80, "http"), (443, "https")):
        for headers in ({}, FORGED):
            expected = Seen(VISITOR, scheme, "shop.example", port)
            assert seen_by_app(site, proxy, proxy_line(port), headers) == expected


def test_proxy_line_from_other_source_is_ignored(site: Mirror) -> None:
    source = site.sources[0]
    assert seen_by_app(site, source, proxy_line(443)) == Seen(source, "http", "shop.example", 80)


def test_connection_without_proxy_line_gets_no_response(site: Mirror) -> None:
    with create_connection((site.address, site.port), SECONDS) as connection:
        connection.sendall(b"GET /seen HTTP/1.1\r\nHost: shop.example\r\n\r\n")
        assert connection.recv(4096) == b""


def test_verification_succeeds_with_proxy_protocol(site: Mirror) -> None:
    site.app.verify_well(only="not test_hosts and not test_releases")
