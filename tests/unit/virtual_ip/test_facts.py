"""The load balancer that has the virtual address, and those that can have it."""

from dataclasses import replace
from ipaddress import ip_interface

import pytest

from roles.cluster import Cluster
from roles.hosts.preflight import preflight_error
from roles.hosts.status import status_rows
from roles.network.facts import HostAddress
from roles.survey import HostSurvey
from roles.virtual_ip.facts import FoundKeepalived, VirtualAddress
from roles.virtual_ip.plan import Links, address_in_use, find_links, router_id
from tests.unit.doubles.examples import site_of, survey

ADDRESS = "192.0.2.10"
CLUSTER = site_of(["192.0.2.1", "192.0.2.2"], ["192.0.2.11"], ["192.0.2.21"], virtual_ip=ADDRESS)
OWN = HostAddress("eth0", ip_interface("192.0.2.1/24"))
VIRTUAL = HostAddress("eth0", ip_interface(f"{ADDRESS}/32"))
RUNNING = FoundKeepalived(runs=True)


def lb(*addresses: HostAddress, keepalived: FoundKeepalived = RUNNING) -> HostSurvey:
    return survey(nginx_active=True, addresses=addresses, keepalived=keepalived)


def reason(found: HostSurvey, cluster: Cluster = CLUSTER) -> str:
    return preflight_error(cluster, cluster.lb[0], found, None) or ""


def test_address_is_added_to_the_interface_in_its_network() -> None:
    first = CLUSTER.lb[0]
    assert find_links(ADDRESS, first, lb(OWN, VIRTUAL)) == Links("eth0", "eth0")
    public = HostAddress("eth1", ip_interface("203.0.113.5/24"))
    assert find_links("203.0.113.10", first, lb(OWN, public)) == Links("eth0", "eth1")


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
    found: HostSurvey, words: str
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
    assert "in the inventory (hardware address 02:42:" in (address_in_use(CLUSTER, [in_use]) or "")
    assert address_in_use(CLUSTER, [lb(OWN)]) is None
    assert address_in_use(CLUSTER, [in_use, lb(OWN, VIRTUAL)]) is None
    partial = replace(CLUSTER, without=frozenset({"192.0.2.2"}))
    assert address_in_use(partial, [in_use]) is None


@pytest.mark.parametrize(
    ("first", "second", "drift"),
    [
        (lb(OWN, VIRTUAL), lb(), []),
        (lb(OWN, VIRTUAL), lb(VIRTUAL), [f"192.0.2.1 and 192.0.2.2 have {ADDRESS} at once"]),
        (lb(OWN), lb(), [f"no load balancer has {ADDRESS}"]),
        (lb(keepalived=FoundKeepalived()), lb(VIRTUAL), ["keepalived does not run"]),
    ],
)
def test_status_shows_which_load_balancer_has_the_address(
    first: HostSurvey, second: HostSurvey, drift: list[str]
) -> None:
    others = {"192.0.2.11": survey(), "192.0.2.21": survey()}
    rows = status_rows(CLUSTER, {"192.0.2.1": first, "192.0.2.2": second, **others})
    assert rows[0].drift == drift
    assert rows[0].has_virtual_ip is (VIRTUAL in first.addresses)
