"""Both clients that connect to a load balancer by address: the checks' and the ledger's."""

import asyncio
from collections.abc import Callable

import httpx
import pytest
import trustme

from lab.ledger.line import Line
from roles.agent.machine.network import PROXY_PROTOCOL
from session_cluster.shared.visits.clients import LoadBalancerBackend, SiteTransport, trusting
from tests.unit.doubles.named_server import named_server

NAME, SOURCE = "shop.example", "127.0.0.9"
URL = f"https://{NAME}"
SECONDS = 5


def fetch_as_check(line: Line) -> str:
    """Request a page as a health check does."""
    load_balancer = LoadBalancerBackend(line.address, line.port, line.begins_with)
    transport = SiteTransport(load_balancer, trusting(line.certificate), line.source)
    with httpx.Client(transport=transport, timeout=SECONDS) as client:
        return client.get(f"{line.url}/image").text


def fetch_as_visitor(line: Line) -> str:
    """Request a page as a visitor of the ledger does."""

    async def fetch() -> str:
        transport = line.transport(fresh=False, slow=False)
        async with httpx.AsyncClient(transport=transport, timeout=SECONDS) as client:
            return (await client.get(f"{line.url}/image")).text

    return asyncio.run(fetch())


CLIENTS = pytest.mark.parametrize("fetch", [fetch_as_check, fetch_as_visitor])
Fetch = Callable[[Line], str]


@pytest.fixture(scope="module")
def ca() -> trustme.CA:
    return trustme.CA()


def chain(certificate: trustme.LeafCert, *cas: trustme.CA) -> bytes:
    return b"".join(
        pem.bytes() for pem in (*certificate.cert_chain_pems[:1], *(made.cert_pem for made in cas))
    )


@CLIENTS
@pytest.mark.parametrize("with_ca", [True, False], ids=["chain", "alone"])
def test_client_requests_the_site_by_name_at_the_given_address(
    fetch: Fetch, with_ca: bool, ca: trustme.CA
) -> None:
    certificate = ca.issue_cert(NAME)
    trusted = chain(certificate, *[ca] * with_ca)
    with named_server(certificate) as server:
        assert fetch(Line(URL, "127.0.0.1", server.port, SOURCE, trusted)) == "hello"
    (visit,) = server.visits
    assert (visit.source, visit.name) == (SOURCE, NAME)
    assert f"\r\nHost: {NAME}\r\n".lower() in b"".join(visit.head).decode().lower()


@CLIENTS
def test_proxy_protocol_is_sent_before_tls(fetch: Fetch, ca: trustme.CA) -> None:
    certificate = ca.issue_cert(NAME)
    with named_server(certificate, first_line=True) as server:
        trusted = chain(certificate)
        line = Line(URL, "127.0.0.1", server.port, None, trusted, begins_with=PROXY_PROTOCOL)
        assert fetch(line) == "hello"
    assert [visit.first for visit in server.visits] == [PROXY_PROTOCOL]


@CLIENTS
@pytest.mark.parametrize("problem", ["untrusted", "wrong name", "nothing trusted"])
def test_client_rejects_untrusted_certificates(fetch: Fetch, problem: str, ca: trustme.CA) -> None:
    presented = ca.issue_cert("elsewhere.example" if problem == "wrong name" else NAME)
    trusted = {
        "untrusted": chain(trustme.CA().issue_cert(NAME)),
        "wrong name": chain(presented, ca),
        "nothing trusted": None,
    }[problem]
    with named_server(presented) as server, pytest.raises(httpx.ConnectError, match="CERTIFICATE_"):
        fetch(Line(URL, "127.0.0.1", server.port, None, trusted))
    assert [visit.head for visit in server.visits] == [[]]
