"""Create the lab's network: a /16 and a /64, with visitors' addresses in several /24s."""

from ipaddress import IPv4Network, IPv6Network, ip_network
from pathlib import Path

from docker.errors import APIError, NotFound
from docker.models.networks import Network
from docker.types import IPAMConfig, IPAMPool

from lab.engine import LAB_LABEL, engine
from lab.errors import LabError
from lab.topology import Family

CANDIDATES = [
    (ip_network(f"10.{number}.0.0/16"), ip_network(f"fdc5:1a6:0:{number}::/64"))
    for number in range(77, 97)
]
# Hosts have addresses in the first /24, and visitors in the /24s of VISITOR_NETWORKS.
FIRST_HOST = 11
VISITOR_NETWORKS = range(101, 117)
# The /24 of the addresses that are translated to the hosts' own.
PUBLIC_NETWORK = 200


def machine_has_ipv6() -> bool:
    """Return whether this machine's kernel has IPv6; without it, Docker rejects IPv6 networks."""
    return Path("/proc/sys/net/ipv6").exists()


def ensure_network(name: str) -> Network:
    """Return the lab's network, and create it from the first free subnets if it is missing.

    Raises LabError if no candidate is free.
    """
    client = engine()
    try:
        return client.networks.get(name)
    except NotFound:
        pass
    has_ipv6 = machine_has_ipv6()
    for candidate in CANDIDATES:
        subnets = candidate if has_ipv6 else candidate[:1]
        pools = [IPAMPool(subnet=str(subnet), gateway=str(subnet[1])) for subnet in subnets]
        try:
            return client.networks.create(
                name,
                driver="bridge",
                enable_ipv6=has_ipv6,
                ipam=IPAMConfig(pool_configs=pools),
                labels={LAB_LABEL: name},
            )
        except APIError as error:
            if "overlap" not in str(error):
                raise LabError(f"Could not create the network {name}: {error}") from None
    raise LabError("All subnets for labs are in use. Remove a lab with `make lab-down`.")


def _subnets(network: Network) -> dict[Family, IPv4Network | IPv6Network]:
    subnets = (ip_network(config["Subnet"]) for config in network.attrs["IPAM"]["Config"])
    return {"ipv4" if subnet.version == 4 else "ipv6": subnet for subnet in subnets}


def host_addresses(network: Network, number: int) -> dict[Family, str]:
    """Return the addresses of the host with that number, for each family that the network has."""
    return {
        family: str(subnet[FIRST_HOST + number]) for family, subnet in _subnets(network).items()
    }


def public_address(network: Network, number: int) -> str:
    """Return the address of a host behind NAT, which none of its interfaces has."""
    return str(_subnets(network)["ipv4"][PUBLIC_NETWORK * 256 + FIRST_HOST + number])


def bridge_name(network: Network) -> str:
    return f"br-{network.id[:12]}"


def visitor_addresses(network: Network, family: Family = "ipv4") -> list[str]:
    """Return this machine's addresses on the lab's bridge; IPv4 ones are each in their own /24."""
    subnet = _subnets(network)[family]
    return [str(subnet[third * 256 + 1]) for third in VISITOR_NETWORKS]


def add_visitor_addresses(network: Network, image: str) -> None:
    """Add the visitors' addresses to the lab's bridge.

    A container on the machine's own network does this, so no root access is needed here. The
    addresses disappear with the bridge.
    """
    bridge = bridge_name(network)
    commands = [f"ip address replace {a}/16 dev {bridge}" for a in visitor_addresses(network)]
    if "ipv6" in _subnets(network):
        sixes = visitor_addresses(network, "ipv6")
        commands += [f"ip address replace {a}/64 dev {bridge} nodad" for a in sixes]
    engine().containers.run(
        image,
        ["sh", "-c", " && ".join(commands)],
        network_mode="host",
        cap_add=["NET_ADMIN"],
        remove=True,
    )
