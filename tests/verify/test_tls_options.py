"""The generated nginx server block has the expected TLS versions, HTTP/2, redirects and HSTS."""

import re
import ssl
from warnings import catch_warnings

import httpx
import pytest

from roles.agent.machine.network import PROXY_PROTOCOL
from roles.engine.member import Member
from roles.lb.paths import nginx_default_file
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.visits.clients import (
    LoadBalancerBackend,
    SiteTransport,
    lb_client,
    load_balancer,
    trusting,
)
from session_cluster.shared.visits.site import site_url
from session_cluster.verify.target import Target
from tests.verify.evidence import Evidence, check
from tests.verify.handshakes import connected, handshake_command
from tests.verify.smoke import SECONDS, curl_command

REDIRECT = 308


@pytest.mark.parametrize(
    ("version", "is_accepted"),
    [
        (ssl.TLSVersion.TLSv1_1, False),
        (ssl.TLSVersion.TLSv1_2, True),
        (ssl.TLSVersion.TLSv1_3, True),
    ],
)
def test_tls_is_1_2_or_1_3(
    target: Target, lb: Member, version: ssl.TLSVersion, is_accepted: bool
) -> None:
    context = trusting(target.certificate(lb))
    # Otherwise this machine's OpenSSL would reject the old version itself.
    context.set_ciphers("ALL:@SECLEVEL=0")
    with catch_warnings(action="ignore", category=DeprecationWarning):
        context.minimum_version = context.maximum_version = version
    try:
        with connected(target, lb, context) as connection:
            found = connection.version() is not None
    except (ssl.SSLError, ConnectionError) as error:
        if getattr(error, "reason", "") == "NO_PROTOCOLS_AVAILABLE":
            pytest.skip(f"this machine's OpenSSL can't offer {version.name}")
        found = False
    check(
        lb.name,
        f"{version.name} is {'accepted' if is_accepted else 'rejected'}",
        expected=is_accepted,
        found=found,
        command=handshake_command(target, lb),
    )


def test_http_2_is_offered(target: Target, lb: Member, evidence: Evidence) -> None:
    context = trusting(target.certificate(lb))
    context.set_alpn_protocols(["h2", "http/1.1"])
    with connected(target, lb, context) as connection:
        protocol, version = connection.selected_alpn_protocol(), connection.version()
    check(
        lb.name,
        "HTTP/2 is offered",
        expected="h2",
        found=protocol,
        command=handshake_command(target, lb),
    )
    evidence.saw(lb.name, f"supports {version} and HTTP/2")


def test_plain_http_leads_to_https(target: Target, cluster: Cluster, lb: Member) -> None:
    settings, address = cluster.settings, target.visible_address(lb)
    preamble = PROXY_PROTOCOL if settings.proxy_protocol else b""
    endpoint = LoadBalancerBackend(address.strip("[]"), settings.http_port, preamble)
    with httpx.Client(transport=SiteTransport(endpoint, trusting(None)), timeout=SECONDS) as client:
        answer = client.get(f"http://{settings.site_host}/a/path?with=more")
    check(
        lb.name,
        "HTTP redirects to the same URL with HTTPS",
        expected=f"{REDIRECT} to {site_url(settings, address)}/a/path?with=more",
        found=f"{answer.status_code} to {answer.headers.get('location', 'no location')}",
        command=f"curl -i --resolve {settings.site_host}:{settings.http_port}:{address} "
        f"'http://{settings.site_host}:{settings.http_port}/a/path?with=more'",
    )


def test_browsers_are_told_to_stay_with_https(
    target: Target, cluster: Cluster, lb: Member, evidence: Evidence
) -> None:
    settings, address = cluster.settings, target.visible_address(lb)
    path = f"{settings.actuator.site}/"
    with lb_client(settings, address, None, SECONDS, target.certificate(lb)) as client:
        answer = client.get(path)
    found = answer.headers.get("strict-transport-security", "no header")
    age = re.search(r'(?i)max-age *= *"?(\d+)', found)
    seconds = int(age[1]) if age else 0
    # nginx adds no header to an error.
    if answer.is_error and settings.hsts_seconds and not age:
        evidence.skip(lb.name, f"HSTS was not checked: {path} has the status {answer.status_code}")
    expected = f"a max-age of at least {settings.hsts_seconds}"
    check(
        lb.name,
        "Strict-Transport-Security matches hsts_seconds",
        expected=expected,
        found=expected if seconds >= settings.hsts_seconds else found,
        command=curl_command(target, lb, path),
    )
    evidence.saw(lb.name, f"Strict-Transport-Security: {found}")


def test_another_name_gets_no_certificate(target: Target, cluster: Cluster, lb: Member) -> None:
    settings = cluster.settings
    if not target.host(lb).file(nginx_default_file(settings.https_port)).exists:
        pytest.skip("another site, or HTTPS for an IP address, needs the port's default server")
    with httpx.Client(
        transport=SiteTransport(
            load_balancer(settings, target.visible_address(lb)),
            trusting(target.certificate(lb)),
        ),
        timeout=SECONDS,
    ) as client:
        try:
            found = f"status {client.get('https://another.invalid/').status_code}"
        except httpx.ConnectError as error:
            found = "rejected" if "unrecognized" in str(error).lower() else str(error)
    check(
        lb.name,
        "TLS connections for other host names are rejected",
        expected="rejected",
        found=found,
        command=handshake_command(target, lb).replace(str(settings.site_host), "another.invalid"),
    )
