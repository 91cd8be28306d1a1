"""Deciding which hosts get a firewall, and refusing one that would lock out the operator."""

from functools import partial
from typing import Any

import pytest

from session_cluster.features.firewall.facts import FirewallFacts, FoundFirewall
from session_cluster.features.firewall.plan import (
    Service,
    enables_firewall,
    has_firewall,
    lockout_error,
    no_firewall_reason,
)
from session_cluster.features.firewall.settings import FirewallSettings
from session_cluster.features.firewall.sockets import read_socket
from tests.unit.doubles.role import role_facts, role_settings

SSH = {"ssh_ports": (22,), "ssh_from": "198.51.100.7"}
EXPORTER = read_socket("tcp LISTEN *:9100 32768-60999 new - node_exporter")
APP = "tcp LISTEN *:8080 32768-60999 new - java"
settings = partial(role_settings, FirewallSettings)


def found(**changes: Any) -> FirewallFacts:
    """Return the facts of a new host with these changes to its firewall."""
    return FirewallFacts(FoundFirewall(**SSH | changes))


def reason(host: FirewallFacts, port: int = 8080, **changes: object) -> str | None:
    return no_firewall_reason(settings(**changes), [Service("app_port", f"{port}/tcp", [])], host)


def test_new_host_gets_firewall() -> None:
    assert reason(found()) is None
    assert enables_firewall(settings(), [], found())


@pytest.mark.parametrize(
    ("changes", "message"),
    [
        (
            {"another": "nft list table ip filter"},
            "another firewall is active (nft list table ip filter)",
        ),
        ({"sockets": (EXPORTER,)}, "it would block node_exporter at 9100:"),
        ({"tunnels": {"ip/50": "IPsec"}}, "IPsec at esp"),
        ({"other_apps": {"blog": "unknown"}}, "blog on the same host has no firewall rules"),
    ],
)
def test_auto_enables_no_firewall_that_would_affect_others(
    changes: dict[str, Any], message: str
) -> None:
    assert message in (reason(found(**changes)) or "")
    for mode, is_enabled in {"auto": False, "on": True, "off": False}.items():
        assert enables_firewall(settings(firewall=mode), [], found(**changes)) is is_enabled


def test_ports_of_cluster_and_firewall_open_allow_firewall() -> None:
    host = found(sockets=(read_socket(APP), EXPORTER))
    assert reason(host, firewall_open={"9100": ["10.0.0.5"]}) is None
    # An app server that moves to another port.
    moved = role_facts(FirewallFacts, f"socket {APP}", "port 8080")
    assert reason(moved, port=9090) is None


@pytest.mark.parametrize(
    ("socket", "unit", "is_service"),
    [
        ("udp UNCONN *:45000", "shop@blue.service", False),
        ("udp UNCONN [::ffff:192.0.2.11]:45000", "shop@green.service", False),
        ("udp UNCONN *:45000", "shop.service", False),
        ("udp UNCONN *:45000", "blog@blue.service", False),
        ("udp UNCONN *:45000", "game@blue.service", True),
        ("udp UNCONN *:45000", "shop-voice.service", True),
        ("udp UNCONN *:5060", "shop@blue.service", True),
        ("udp UNCONN [::ffff:228.8.8.8]:45588", "shop@blue.service", True),
        ("tcp LISTEN *:50051", "shop@blue.service", True),
    ],
)
def test_random_udp_port_of_the_kits_apps_is_no_service(
    socket: str, unit: str, is_service: bool
) -> None:
    jvm = read_socket(f"{socket} 32768-60999 old {unit} java")
    host = found(sockets=(jvm,), other_apps={"blog": "allows"})
    assert bool(reason(host, app_name="shop")) is is_service


@pytest.mark.parametrize(("unit", "is_service"), [("old.service", False), ("vpn.service", True)])
def test_random_udp_port_of_an_adopted_app_is_no_service(unit: str, is_service: bool) -> None:
    lines = ("tcp LISTEN *:8000 32768-60999 old old.service java",)
    lines += (f"udp UNCONN *:45000 32768-60999 old {unit} java",)
    host = found(sockets=tuple(map(read_socket, lines)))
    old_app = Service("adopt_apps", "8000/tcp", [])
    assert bool(no_firewall_reason(settings(), [old_app], host)) is is_service


def test_existing_firewall_stays_enabled_next_to_another() -> None:
    assert reason(found(files="sum", another="iptables -S INPUT")) is None


def test_firewall_of_one_app_applies_to_whole_host() -> None:
    off = settings(firewall="off")
    assert has_firewall(off, [], found(other_apps={"blog": "asks"}))
    assert not has_firewall(off, [], found(other_apps={"blog": "allows"}))


@pytest.mark.parametrize(
    ("allowed", "origin", "is_refused"),
    [
        (["203.0.113.0/24"], "198.51.100.7", True),
        (["198.51.100.0/24"], "198.51.100.7", False),
        (["203.0.113.0/24", "2001:db8::/32"], "2001:db8::7", False),
        (["203.0.113.0/24"], None, False),
        ([], "198.51.100.7", False),
    ],
)
def test_ssh_allow_that_would_lock_out_operator_is_refused(
    allowed: list[str], origin: str | None, is_refused: bool
) -> None:
    host = found(ssh_from=origin)
    assert bool(lockout_error(settings(ssh_allow=allowed), [], host)) is is_refused
    assert lockout_error(settings(ssh_allow=allowed, firewall="off"), [], host) is None


def test_auto_enables_no_firewall_that_a_container_would_bypass() -> None:
    host = found(published=("5432/tcp",))
    for restricted in ({}, {"5432": ["10.0.0.5"]}):
        message = reason(host, firewall_open=restricted) or ""
        assert message.startswith("it can't close the ports that containers publish (5432): ")
    assert reason(host, firewall_open={"5432": []}) is None
