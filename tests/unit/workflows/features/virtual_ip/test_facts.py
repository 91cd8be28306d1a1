"""The load balancer that has the virtual address, and those that can have it."""

from ipaddress import ip_interface

import pytest

from roles.engine.member import Member
from roles.system.facts import HostAddress
from session_cluster.features.virtual_ip.facts import (
    FoundKeepalived,
    VirtualAddress,
    VirtualIpFacts,
)
from session_cluster.features.virtual_ip.plan import (
    VrrpInterfaces,
    address_in_use_error,
    find_vrrp_interfaces,
    router_id,
    virtual_address_error,
)

ADDRESS = "192.0.2.10"
LB = Member("lb1", "192.0.2.1")
OWN = HostAddress("eth0", ip_interface("192.0.2.1/24"))
VIRTUAL = HostAddress("eth0", ip_interface(f"{ADDRESS}/32"))
RUNNING = FoundKeepalived(runs=True)


def lb(*addresses: HostAddress, keepalived: FoundKeepalived = RUNNING) -> VirtualIpFacts:
    return VirtualIpFacts(addresses=addresses, keepalived=keepalived)


def reason(found: VirtualIpFacts) -> str:
    return virtual_address_error(ADDRESS, LB, found) or ""


def test_address_is_added_to_the_interface_in_its_network() -> None:
    assert find_vrrp_interfaces(ADDRESS, LB, lb(OWN, VIRTUAL)) == VrrpInterfaces("eth0", "eth0")
    public = HostAddress("eth1", ip_interface("203.0.113.5/24"))
    assert find_vrrp_interfaces("203.0.113.10", LB, lb(OWN, public)) == VrrpInterfaces(
        "eth0", "eth1"
    )


@pytest.mark.parametrize(
    ("found", "words"),
    [
        (lb(HostAddress("eth0", ip_interface("10.0.0.1/8"))), "none of its interfaces has"),
        (
            lb(HostAddress("eth0", ip_interface("192.0.2.1/32"))),
            "is in none of its networks (192.0.2.1/32): choose",
        ),
        (lb(OWN, keepalived=FoundKeepalived(conf="others")), "add `include /etc/keepalived/"),
        (
            lb(OWN, keepalived=FoundKeepalived(addresses=(VirtualAddress("10.0.0.9", 13, ()),))),
            "",
        ),
    ],
)
def test_load_balancer_that_cannot_have_the_address_is_refused(
    found: VirtualIpFacts, words: str
) -> None:
    assert words in reason(found) and bool(words) is bool(reason(found))


def test_virtual_addresses_need_different_router_ids() -> None:
    assert len({router_id(f"192.0.2.{host}") for host in range(255)}) == 255
    same = VirtualAddress("192.0.1.11", router_id(ADDRESS), ("blog",))
    assert "would get the same VRRP router ID" in reason(
        lb(OWN, keepalived=FoundKeepalived(addresses=(same,)))
    )


def test_virtual_address_used_by_another_host_is_refused() -> None:
    in_use = lb(OWN, keepalived=FoundKeepalived(answers="02:42:0a:4f:00:01"))
    assert "in the inventory (hardware address 02:42:" in (
        address_in_use_error(ADDRESS, [in_use]) or ""
    )
    assert address_in_use_error(ADDRESS, [lb(OWN)]) is None
    assert address_in_use_error(ADDRESS, [in_use, lb(OWN, VIRTUAL)]) is None
