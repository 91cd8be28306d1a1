"""Test the ports and addresses that the verification expects for each role."""

import pytest

from tests.unit.doubles.examples import cluster
from tests.verify.expectations import bindings, parse_bindings


@pytest.mark.parametrize(
    ("ipv6", "all_addresses"), [(True, {"0.0.0.0", "::"}), (False, {"0.0.0.0"})]
)
def test_load_balancer_listens_on_all_addresses(ipv6: bool, all_addresses: set[str]) -> None:
    site = cluster(http_port=8088)
    assert bindings(site, site.lb[0], ipv6) == {8088: all_addresses}


@pytest.mark.parametrize("ipv6", [True, False])
def test_app_and_redis_do_not_listen_on_all_addresses(ipv6: bool) -> None:
    site = cluster()
    assert bindings(site, site.app[0], ipv6) == {8080: {"192.0.2.11"}}
    assert bindings(site, site.every_redis[0], ipv6) == {6379: {"192.0.2.21", "127.0.0.1"}}


def test_actuator_port_is_on_loopback_unless_address_is_set() -> None:
    site = cluster(readiness_port=9090)
    assert bindings(site, site.app[0], True) == {8080: {"192.0.2.11"}, 9090: {"127.0.0.1"}}
    overridden = cluster(
        readiness_port=9090, spring_properties={"management.server.address": "0.0.0.0"}
    )
    assert bindings(overridden, overridden.app[0], True) == {8080: {"192.0.2.11"}}


@pytest.mark.parametrize(
    ("socket", "expected"),
    [
        ("0.0.0.0:80", [(80, "0.0.0.0")]),
        ("[::]:80", [(80, "::")]),
        ("*:80", [(80, "::"), (80, "0.0.0.0")]),
        ("[::ffff:192.0.2.11]:8080", [(8080, "192.0.2.11")]),
        ("127.0.0.53%lo:53", [(53, "127.0.0.53")]),
        ("[fe80::1]%eth0:53", [(53, "fe80::1")]),
    ],
)
def test_ports_and_addresses_are_read_from_ss(socket, expected):
    assert parse_bindings(f"LISTEN 0      511   {socket}    *:*\n") == expected
