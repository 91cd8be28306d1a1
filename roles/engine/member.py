"""Defines the hosts of an inventory and of a cluster, and validates their IP addresses."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv6Address, ip_address
from typing import Any

from roles.engine.errors import RefusedError

ADDRESS_ADVICE = (
    "set `address` in the inventory to the IP address at which the other hosts reach it."
)


def url_address(address: str) -> str:
    """Format an address or hostname for URLs and nginx, which need IPv6 addresses in brackets."""
    return f"[{address}]" if ":" in address else address


@dataclass(frozen=True)
class Member:
    """A host of the cluster. `address` is the IP address at which the other hosts reach it."""

    name: str
    address: str

    @property
    def url_address(self) -> str:
        return url_address(self.address)


@dataclass(frozen=True)
class InventoryHost:
    """A host of an inventory. `data` has the host's settings, merged with its groups' settings."""

    name: str
    groups: tuple[str, ...]
    data: Mapping[str, Any]


def host_address(name: str, data: Mapping[str, Any]) -> str:
    """Return a host's `address` setting, or else its `ssh_hostname` setting, or else its name.

    Raises RefusedError if the result isn't an IP address that other hosts can connect to.
    """
    try:
        return address_of(str(data.get("address") or data.get("ssh_hostname") or name))
    except ValueError as error:
        raise RefusedError(f"The address of {name} is {error}: {ADDRESS_ADVICE}") from None


def address_of(supplied: str) -> str:
    """Return an IP address in its short form. An IPv4-mapped IPv6 address is converted to IPv4.

    Raises ValueError if `supplied` is not an IP address. Addresses that other hosts can't connect
    to, such as 127.0.0.1, are rejected too.
    """
    try:
        address = ip_address(supplied)
    except ValueError:
        raise ValueError(f"{supplied!r}, which is not an IP address") from None
    if isinstance(address, IPv6Address):
        address = address.ipv4_mapped or address
    if kind := _unreachable_kind(address):
        raise ValueError(f"{supplied}, {kind}")
    return str(address)


def _unreachable_kind(address: IPv4Address | IPv6Address) -> str | None:
    if address.is_unspecified:
        return "the wildcard address"
    if address.is_loopback:
        return "a loopback address"
    if address.is_multicast:
        return "a multicast address"
    if isinstance(address, IPv6Address) and (address.scope_id or address.is_link_local):
        return "which is only valid on one link"
    return None


def refuse_shared_addresses(addresses: Iterable[tuple[str, str]]) -> None:
    """Raise RefusedError if two of the (host name, address) pairs have the same address."""
    owners: dict[str, str] = {}
    for name, address in addresses:
        if address in owners:
            raise RefusedError(
                f"{owners[address]} and {name} have the same address, {address}: each host needs "
                "its own."
            )
        owners[address] = name
