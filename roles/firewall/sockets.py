"""Tells services that other hosts connect to from the sockets that every host has."""

from collections.abc import Collection
from dataclasses import dataclass
from ipaddress import IPv4Address, IPv6Address, ip_address

# Names of processes as the kernel keeps them: 15 characters at most.
RESOLVERS = ("systemd-resolve", "avahi-daemon")
# They keep a random UDP port for the responses to their own requests.
CLIENTS = (*RESOLVERS, "systemd-timesyn", "chronyd", "dhclient")
DHCP_PORTS = ("68/udp", "546/udp")
# Multicast DNS and LLMNR.
NAME_PORTS = ("5353/udp", "5355/udp", "5355/tcp")
# ICMP, IGMP and ICMPv6 are always allowed. Raw sockets for TCP, UDP and IP only send or observe.
PLAIN_PROTOCOLS = ("ip/1", "ip/2", "ip/58", "ip/6", "ip/17", "ip/255")
KERNEL = "the kernel"


@dataclass(frozen=True)
class Socket:
    """A socket without a peer, at a port such as 53/udp, or for a protocol such as ip/112.

    `address` is None for all addresses. `is_random` tells that the kernel may have chosen the port,
    and `is_new` that it wasn't open a moment earlier.
    """

    port: str
    address: IPv4Address | IPv6Address | None
    is_random: bool
    is_new: bool
    unit: str
    process: str


def read_socket(line: str) -> Socket:
    """Read `PROTOCOL STATE ADDRESS:PORT RANGE AGE UNIT [PROCESS]`; the first three are from ss."""
    protocol, state, place, port_range, age, unit, *name = line.split()
    host, _, number = place.rpartition(":")
    # A raw socket has its protocol's number in place of the port. ss calls it "raw" only on kernels
    # without raw_diag, and otherwise "icmp6", "???", or even "tcp" and "udp".
    has_port = number != "17" if protocol == "udp" else (protocol, state) == ("tcp", "LISTEN")
    lowest, highest = map(int, port_range.split("-"))
    return Socket(
        f"{number}/{protocol}" if has_port else f"ip/{number}",
        _address(host),
        number.isdecimal() and lowest <= int(number) <= highest,
        age == "new",
        unit,
        " ".join(name) or KERNEL,
    )


def _address(host: str) -> IPv4Address | IPv6Address | None:
    text, _, interface = host.partition("%")
    if interface == "lo":
        return ip_address("::1")
    if text == "*":
        return None
    address = ip_address(text.strip("[]"))
    # A JVM listens at IPv4 addresses with IPv6 sockets.
    return getattr(address, "ipv4_mapped", None) or address


def app_of(socket: Socket) -> str:
    """Return the unit's name without its slot; before format 3, an app's unit had none."""
    return socket.unit.removesuffix(".service").partition("@")[0]


def is_service(socket: Socket, apps: Collection[str]) -> bool:
    """Return whether a socket needs a firewall rule; `apps` are the site's apps on the host."""
    return not (
        (socket.address is not None and socket.address.is_loopback)
        or socket.port in (*DHCP_PORTS, *PLAIN_PROTOCOLS)
        or (socket.port in NAME_PORTS and socket.process in RESOLVERS)
        or _is_udp_client(socket, apps)
    )


def _is_udp_client(socket: Socket, apps: Collection[str]) -> bool:
    """Return whether a socket only waits for responses. A VPN at a random port looks the same."""
    if not (socket.port.endswith("/udp") and socket.is_random) or socket.process == KERNEL:
        return False
    if socket.address is not None and socket.address.is_multicast:
        return False
    return socket.is_new or socket.process in CLIENTS or app_of(socket) in apps
