"""Requests over TLS: protocols, ciphers, host names in handshakes, and streamed responses."""

import os
import socket
import ssl
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import httpx
import pytest
import trustme

from roles.agent.machine.network import CURL
from roles.lb.paths import LbPaths
from roles.lb.site import error_page
from tests.unit.doubles.loopback_nginx import unused_port
from tests.unit.doubles.loopback_site import Edge, edge, visitor

NAME = "shop.example"
ADDRESS = "127.0.0.1"
PROXY = "127.0.0.2"
TICKET_KEY_BYTES = 80
# What Mozilla's intermediate configuration offers over TLS 1.2 with an ECDSA certificate.
MOZILLAS_CIPHERS = {
    "ECDHE-ECDSA-AES128-GCM-SHA256",
    "ECDHE-ECDSA-AES256-GCM-SHA384",
    "ECDHE-ECDSA-CHACHA20-POLY1305",
}
EVEN_WEAK_CIPHERS = "ALL:COMPLEMENTOFALL:@SECLEVEL=0"


@dataclass(frozen=True)
class SecureSite:
    """A site with a certificate from a CA that its visitors trust."""

    site: Edge
    ca: trustme.CA

    def status(self, host: str, handshake: str = NAME) -> int:
        """Return the status of a request; the TLS handshake may have another host name."""
        trust = httpx.create_ssl_context()
        self.ca.configure_trust(trust)
        url = f"https://127.0.0.1:{self.site.settings.https_port}/"
        with httpx.Client(verify=trust) as client:
            extensions = {"sni_hostname": handshake}
            return client.get(url, headers={"Host": host}, extensions=extensions).status_code

    def accepts(self, version: ssl.TLSVersion, ciphers: str = EVEN_WEAK_CIPHERS) -> bool:
        """Return whether a handshake succeeds that offers only this version and these ciphers."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.ca.configure_trust(context)
        context.minimum_version = context.maximum_version = version
        context.set_ciphers(ciphers)
        with socket.create_connection(("127.0.0.1", self.site.settings.https_port), 10) as line:
            try:
                context.wrap_socket(line, server_hostname=NAME).close()
            except ssl.SSLError:
                return False
        return True


@pytest.fixture
def secure(tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[SecureSite]:
    ca, name = trustme.CA(), getattr(request, "param", NAME)
    certificate = tmp_path / "certificate.pem"
    ca.issue_cert(name).private_key_and_cert_chain_pem.write_to_path(str(certificate))
    (tmp_path / Path(LbPaths.ticket_key).name).write_bytes(os.urandom(TICKET_KEY_BYTES))
    settings: dict[str, Any] = {"server_names": [name], "tls": "files", "https_port": unused_port()}
    settings |= dict.fromkeys(("tls_certificate", "tls_key"), f"host:{certificate}")
    with edge(tmp_path, trusted_proxies=[f"{PROXY}/32"], **settings) as site:
        yield SecureSite(site, ca)


@pytest.mark.filterwarnings("ignore:ssl.TLSVersion.TLSv1:DeprecationWarning")
def test_protocols_and_ciphers_are_mozillas_intermediate_ones(secure):
    versions = (ssl.TLSVersion[name] for name in ("TLSv1", "TLSv1_1", "TLSv1_2", "TLSv1_3"))
    assert [each.name for each in versions if secure.accepts(each)] == ["TLSv1_2", "TLSv1_3"]

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.set_ciphers(EVEN_WEAK_CIPHERS)
    known = [each["name"] for each in context.get_ciphers() if each["protocol"] != "TLSv1.3"]
    accepted = {
        name for name in known if secure.accepts(ssl.TLSVersion.TLSv1_2, f"{name}:@SECLEVEL=0")
    }
    assert accepted == MOZILLAS_CIPHERS


def test_request_for_another_name_than_in_handshake_is_refused(secure: SecureSite) -> None:
    assert secure.status(NAME) == 200
    assert secure.status("evil.example") == 421
    assert secure.site.begun("GET /") == 1


@pytest.mark.parametrize("secure", [ADDRESS], indirect=True)
def test_ip_address_gets_the_sites_certificate_and_other_names_are_still_refused(secure):
    assert secure.status(ADDRESS, handshake=ADDRESS) == 200
    assert secure.status("evil.example", handshake=ADDRESS) == 421


@pytest.mark.parametrize("options", [[], ["--header", "Content-Length:"]], ids=["sized", "unsized"])
def test_upload_above_the_limit_gets_its_page_over_http2(secure, options):
    port = secure.site.settings.https_port
    curl = [*CURL, "--http2", "--resolve", f"{NAME}:{port}:{ADDRESS}", "--data-binary", "@-"]
    curl += ["--write-out", "%{http_version} %{http_code}", *options, f"https://{NAME}:{port}/"]
    ended = subprocess.run(curl, input=bytes(15 * 2**20), capture_output=True, check=False)
    assert ended.stdout.decode() == f"{error_page(413, {})}2 413"


def test_event_arrives_before_the_end_of_its_response(secure):
    url = f"https://127.0.0.1:{secure.site.settings.https_port}/lines?text/event-stream"
    request = {"headers": {"Host": NAME, "Accept": "*/*"}, "extensions": {"sni_hostname": NAME}}
    with httpx.Client(verify=False) as client, client.stream("GET", url, **request) as response:
        assert next(response.iter_lines()) == "data: first"


def test_handshake_for_unknown_name_is_refused(secure: SecureSite) -> None:
    with pytest.raises(httpx.ConnectError, match="unrecognized name"):
        secure.status(NAME, handshake="evil.example")


@pytest.mark.parametrize(
    ("source", "scheme", "status"),
    [(PROXY, "https", 200), (PROXY, "http", 308), (PROXY, "", 308), ("127.0.0.3", "https", 308)],
)
def test_plain_port_serves_only_https_visitors_of_a_trusted_proxy(secure, source, scheme, status):
    headers = {"Host": NAME, "X-Forwarded-Proto": scheme}
    with visitor(secure.site, source) as client:
        response = client.get("/", headers=headers)
        assert client.get("/actuator/env", headers=headers).status_code in (308, 404)
    assert response.status_code == status and "set-cookie" not in response.headers
    if status == 200:
        assert "https" in response.json()["X-Forwarded-Proto"]
