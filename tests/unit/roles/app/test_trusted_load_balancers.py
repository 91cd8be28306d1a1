"""The proxies that Tomcat trusts: the load balancers, and the server's own health checks."""

import re

import pytest

from roles.app.proxies import INTERNAL_NETWORKS, INTERNAL_PATTERNS, internal_proxies
from tests.unit.doubles.environments import environment

NAME = "SERVER_TOMCAT_REMOTEIP_INTERNALPROXIES"


@pytest.mark.parametrize(
    "address", ["10.0.0.1", "172.31.9.9", "192.168.1.1", "100.127.1.1", "fd00::1", "fe80::1", "::1"]
)
def test_no_pattern_is_needed_if_tomcat_trusts_address_by_default(address: str) -> None:
    assert internal_proxies([address]) is None


@pytest.mark.parametrize(
    ("address", "java_notation"),
    [
        ("203.0.113.7", "203.0.113.7"),
        ("172.32.0.1", "172.32.0.1"),
        ("100.128.0.1", "100.128.0.1"),
        ("2001:db8::1", "2001:db8:0:0:0:0:0:1"),
        ("2001:db8:0:7::a0", "2001:db8:0:7:0:0:0:a0"),
    ],
)
def test_public_address_is_added_to_trusted_proxies(address: str, java_notation: str) -> None:
    pattern = internal_proxies([address, "10.0.0.1"])
    assert pattern and "/" not in pattern, "Tomcat 11 would read a slash as part of a network"
    assert re.fullmatch(pattern, java_notation)
    assert not re.fullmatch(pattern, "203.0.113.77")
    assert not re.fullmatch(pattern, "203X0.113.7")


def test_default_patterns_match_only_tomcats_default_networks() -> None:
    pattern = re.compile("|".join(INTERNAL_PATTERNS))
    for network in INTERNAL_NETWORKS:
        for address in (network[0], network[-1]):
            without_zeros = re.sub(r"\b0+(?=[0-9a-f])", "", address.exploded)
            java_notation = without_zeros if address.version == 6 else str(address)
            assert pattern.fullmatch(java_notation), java_notation
    for other in ("11.0.0.1", "172.15.0.1", "172.32.0.1", "100.63.0.1", "100.128.0.1", "9.9.9.9"):
        assert not pattern.fullmatch(other)


def test_server_trusts_load_balancers_and_its_own_health_checks() -> None:
    # The example's addresses belong to a documentation network, which Tomcat does not trust.
    found = environment()[NAME]
    trusted = {address: bool(re.fullmatch(found, address)) for address in ADDRESSES}
    assert trusted == {"192.0.2.1": True, "192.0.2.11": True, "192.0.2.12": False}


ADDRESSES = ("192.0.2.1", "192.0.2.11", "192.0.2.12")
