"""The app and nginx know a visitor's real address, scheme, host and port.

The load balancers have public addresses here, like most: the app must trust them all the same.
"""

import json
from collections.abc import Iterator
from dataclasses import replace
from secrets import token_hex

import pytest
from tenacity import retry, stop_after_delay, wait_fixed

from lab.network import machine_has_ipv6
from lab.topology import Family
from roles.engine.member import url_address
from session_cluster.shared.visits.visitor import REQUEST_ID
from tests.lab.mirror import SERVERS, Headers, Mirror, Seen, mirror, sources
from tests.lab.public_lb import public_lb
from tests.lab.settled import Settled

# Addresses in forwarded headers, from networks that are reserved for documentation.
VISITORS = {"ipv4": ("198.51.100.7", "192.0.2.9"), "ipv6": ("2001:db8::7", "2001:db8:1::9")}
FORWARDED = {
    "X-Forwarded-Proto": "https",
    "X-Forwarded-Host": "shop.example",
    "X-Forwarded-Port": "443",
}
FAMILIES: list[Family] = ["ipv4", "ipv6"] if machine_has_ipv6() else ["ipv4"]


def forwarded_for(*visitors: str) -> Headers:
    """Return the header of a chain of proxies; the visitor's address comes first."""
    return {"X-Forwarded-For": ", ".join(visitors)}


@pytest.fixture(scope="module")
def site(either: Settled, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Mirror]:
    """Provide the mirror, which trusts the last two addresses of each family."""
    rig = either.after_a_deploy()
    proxies = [address for family in FAMILIES for address in sources(rig, family)[-2:]]
    trusting = f"trusted_proxies={json.dumps(proxies)}"
    with (
        public_lb(rig, tmp_path_factory.mktemp("public")) as inventory,
        mirror(rig, trusting, "session_profile=sticky", inventory=inventory) as app,
    ):
        yield app


@pytest.fixture(params=FAMILIES)
def site_by_family(site: Mirror, request: pytest.FixtureRequest) -> Mirror:
    """Provide the mirror at its IPv4 address, and then at its IPv6 address."""
    return replace(site, family=request.param)


def test_headers_from_untrusted_source_are_ignored(site_by_family: Mirror) -> None:
    source, (visitor, _) = site_by_family.sources[0], VISITORS[site_by_family.family]
    other_headers = {
        "X-Real-IP": visitor,
        "Forwarded": f"for={visitor};proto=https;host=shop.example",
    }
    for door in site_by_family.doors:
        for headers in ({}, {**FORWARDED, **forwarded_for(visitor), **other_headers}):
            expected = Seen(source, "http", url_address(door.address), door.port)
            assert door.seen(source, headers) == expected


def test_headers_from_trusted_proxy_are_used(site_by_family: Mirror) -> None:
    proxy, (visitor, forged) = site_by_family.sources[-1], VISITORS[site_by_family.family]
    for door in site_by_family.doors:
        seen = door.seen(proxy, {**FORWARDED, **forwarded_for(visitor)})
        assert seen == Seen(visitor, "https", "shop.example", 443)
    # An address that the visitor has forged comes before the one that the proxy saw.
    assert site_by_family.seen(proxy, forwarded_for(forged, visitor)).address == visitor


def test_headers_from_chain_of_trusted_proxies_are_used(site_by_family: Mirror) -> None:
    first, second, (visitor, forged) = *site_by_family.sources[-2:], VISITORS[site_by_family.family]
    assert site_by_family.seen(second, forwarded_for(visitor, first)).address == visitor
    assert site_by_family.seen(second, forwarded_for(forged, visitor, first)).address == visitor


@pytest.mark.parametrize(
    ("host", "proxied", "leads_to"),
    [
        ("shop.example", {}, "http://shop.example/"),
        ("shop.example:8092", {}, "http://shop.example:8092/"),
        ("shop.example", {"X-Forwarded-Proto": "https"}, "https://shop.example/"),
        ("inside", FORWARDED, "https://shop.example/"),
        ("inside", {**FORWARDED, "X-Forwarded-Port": "8443"}, "https://shop.example:8443/"),
    ],
)
def test_redirects_keep_the_visitors_scheme_host_and_port(
    site: Mirror, host: str, proxied: Headers, leads_to: str
) -> None:
    source = site.sources[-1 if proxied else 0]
    answer = site.get("/redirect", source, {"Host": host, **proxied})
    assert answer.status_code // 100 == 3
    assert answer.headers["Location"].startswith(leads_to)


def test_sticky_uses_visitor_address_behind_proxy(site: Mirror) -> None:
    proxy = site.sources[-1]
    networks = [f"198.51.{third}.7" for third in range(100, 112)]
    servers = [
        [site.server(proxy, forwarded_for(address)) for _ in range(3)] for address in networks
    ]
    assert all(len(set(answers)) == 1 for answers in servers)
    assert {server for (server, *_) in servers} == set(SERVERS)


def test_access_log_has_visitor_address_behind_proxy(site: Mirror) -> None:
    proxy, (visitor, _) = site.sources[-1], VISITORS["ipv4"]
    name = token_hex(8)
    site.get("/seen", proxy, {**forwarded_for(visitor), REQUEST_ID: name})

    @retry(stop=stop_after_delay(5), wait=wait_fixed(0.2))
    def logged_address() -> str:
        log = site.app.target.paths.access_log
        return str(json.loads(site.rig.run(site.lb, f"grep {name} {log}"))["client"])

    assert logged_address() == visitor


def test_maintenance_bypass_uses_visitor_address_behind_proxy(site: Mirror) -> None:
    untrusted, proxy, (operator, visitor) = (
        *site.sources[:: len(site.sources) - 1],
        VISITORS["ipv4"],
    )

    def status(source: str, client: str) -> int:
        return site.get("/seen", source, forwarded_for(client)).status_code

    with site.deployed_with("maintenance=true", f'maintenance_bypass=["{operator}/32"]'):
        assert status(proxy, operator) == 200
        assert status(proxy, visitor) == 503
        assert status(untrusted, operator) == 503
