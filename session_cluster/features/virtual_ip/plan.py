"""Finds the load balancer that has the virtual address, and validates the address for each host."""

from collections.abc import Iterable
from dataclasses import dataclass
from ipaddress import ip_address

from roles.engine.member import Member
from session_cluster.features.virtual_ip.facts import VirtualIpFacts
from session_cluster.features.virtual_ip.paths import VirtualIpPaths

# VRRP's router IDs are 1 to 255.
ROUTERS = 255


@dataclass(frozen=True)
class VrrpInterfaces:
    """The network interfaces that keepalived uses on a load balancer.

    `own` names the interface with the host's inventory address. This interface carries the VRRP
    messages. `to_visitors` names the interface that gets the virtual address, and may equal `own`.
    """

    own: str
    to_visitors: str


class NoInterfaceError(Exception):
    """A load balancer lacks an interface that keepalived needs. The message says what to do."""


def router_id(address: str) -> int:
    """Return the VRRP router ID of a virtual address; neighbouring addresses have different IDs."""
    return int(ip_address(address)) % ROUTERS + 1


def find_vrrp_interfaces(virtual_ip: str, member: Member, facts: VirtualIpFacts) -> VrrpInterfaces:
    """Return the interfaces for VRRP and for the virtual address; raises NoInterfaceError."""
    own = [each.interface for each in facts.addresses if str(each.network.ip) == member.address]
    if not own:
        raise NoInterfaceError(
            f"none of its interfaces has {member.address}, which keepalived needs: set `address` "
            "in the inventory to one of the host's own addresses, or remove virtual_ip."
        )
    wanted = ip_address(virtual_ip)
    in_network = [
        each.interface
        for each in facts.addresses
        if wanted in each.network.network and each.network.ip != wanted
    ]
    if not in_network:
        networks = ", ".join(str(each.network) for each in facts.addresses)
        raise NoInterfaceError(
            f"virtual_ip {virtual_ip} is in none of its networks ({networks}): choose a free "
            "address in a network that all load balancers share."
        )
    return VrrpInterfaces(own[0], own[0] if own[0] in in_network else in_network[0])


def virtual_address_error(address: str, member: Member, facts: VirtualIpFacts) -> str | None:
    """Report why a load balancer can't have the virtual address, and what to do; None if it can."""
    if not address:
        return None
    try:
        find_vrrp_interfaces(address, member, facts)
    except NoInterfaceError as error:
        return str(error)
    if facts.keepalived.conf == "others":
        return (
            f"{VirtualIpPaths.keepalived_conf} is not the kit's and is left unchanged: add "
            f"`include {VirtualIpPaths.keepalived_folder}/*.conf` at its end, and deploy again."
        )
    for other in facts.keepalived.addresses:
        same_version = ip_address(other.address).version == ip_address(address).version
        if other.address != address and same_version and other.router == router_id(address):
            return (
                f"virtual_ip {address} would get the same VRRP router ID, {other.router}, as "
                f"{other.address}, which keepalived already manages there: choose another address."
            )
    return None


def address_in_use_error(address: str, all_facts: Iterable[VirtualIpFacts]) -> str | None:
    """Return an error if a host other than the load balancers has the virtual address."""
    found = list(all_facts)
    if not address or any(facts.has_address(address) for facts in found):
        return None
    mac_address = next(
        (facts.keepalived.answers for facts in found if facts.keepalived.answers), ""
    )
    if not mac_address:
        return None
    return (
        f"virtual_ip {address} is in use by a host that is not a load balancer in the inventory "
        f"(hardware address {mac_address}): choose a free address. If that host is a former load "
        "balancer, run `systemctl stop keepalived` there."
    )
