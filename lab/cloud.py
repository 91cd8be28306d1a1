"""Put a lab behind a cloud provider's address translation and firewall.

As in a cloud, the rules are outside the hosts. They are in nftables tables of this machine, and
match only the lab's bridge.
"""

from collections.abc import Sequence

from docker.errors import ContainerError
from docker.models.networks import Network

from lab.engine import engine
from lab.errors import LabError
from lab.image import ensure_image
from lab.network import bridge_name, host_addresses, public_address
from lab.packages import ensure_common_image
from lab.topology import SUITES, Cloud, Topology

NEW_CONNECTION = "tcp flags syn / syn,ack"


def _only(ports: Sequence[int]) -> str:
    return f"{NEW_CONNECTION} tcp dport != {{ {', '.join(map(str, ports))} }} drop"


def _rules(topology: Topology, network: Network, cloud: Cloud) -> list[str]:
    bridge = bridge_name(network)
    outside, inside = f"inet {bridge}", f"bridge {bridge}"
    to_lab = f'oifname "{bridge}"'
    rules = [f"{verb} table {table}" for table in (outside, inside) for verb in ("add", "delete")]
    if cloud == Cloud():
        return rules
    rules += [
        f"add table {outside}",
        f"add chain {outside} firewall {{ type filter hook output priority -150; }}",
        f"add chain {outside} translation {{ type nat hook output priority -110; }}",
        f"add table {inside}",
        f"add chain {inside} firewall {{ type filter hook forward priority 0; }}",
    ]
    if cloud.open_ports:
        rules.append(f"add rule {outside} firewall {to_lab} {_only(cloud.open_ports)}")
    for host in topology.hosts:
        addresses = host_addresses(network, host.number)
        for family, address in addresses.items():
            to_host = f"{'ip' if family == 'ipv4' else 'ip6'} daddr {address}"
            if cloud.nat:
                rules.append(
                    f"add rule {outside} firewall {to_lab} {to_host} {NEW_CONNECTION} drop"
                )
            if cloud.private_ports:
                rules.append(f"add rule {inside} firewall {to_host} {_only(cloud.private_ports)}")
        if cloud.nat:
            public, private = public_address(network, host.number), addresses["ipv4"]
            rules.append(
                f"add rule {outside} translation {to_lab} ip daddr {public} dnat ip to {private}"
            )
    return rules


def apply_cloud(topology: Topology, cloud: Cloud) -> None:
    """Replace the provider's rules for a running lab; `Cloud()` removes them. Raises LabError."""
    marker = topology.state / "cloud"
    if cloud == Cloud() and not marker.exists():
        return
    marker.touch()
    rules = _rules(topology, engine().networks.get(topology.name), cloud)
    # A container on this machine's network needs no root access here.
    image = ensure_common_image(ensure_image(SUITES[0]), SUITES[0])
    try:
        engine().containers.run(
            image,
            ["nft", "\n".join(rules)],
            network_mode="host",
            cap_add=["NET_ADMIN"],
            remove=True,
        )
    except ContainerError as error:
        raise LabError(f"nftables rejects the rules for {topology.name}: {error.stderr}") from None
