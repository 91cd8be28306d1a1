"""Facts about a host's addresses."""

from dataclasses import dataclass
from ipaddress import IPv4Interface, IPv6Interface, ip_interface

from roles.engine.facts import all_of, text


@dataclass(frozen=True)
class HostAddress:
    """An address with its network and interface."""

    interface: str
    network: IPv4Interface | IPv6Interface


def _host_address(value: str) -> HostAddress:
    interface, network = value.split()
    return HostAddress(interface, ip_interface(network))


@dataclass(frozen=True)
class NetworkFacts:
    """A host's addresses; `ssh_to` is the one at which SSH arrives, after any translation."""

    addresses: tuple[HostAddress, ...] = all_of("address", _host_address)
    ssh_to: str | None = text()
