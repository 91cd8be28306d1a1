"""Create a lab's SSH key, and record the host keys of its hosts."""

import subprocess

from docker.models.containers import Container
from docker.models.networks import Network

from lab.engine import NUMBER_LABEL, execute
from lab.hosts import HOST_KEY
from lab.network import host_addresses, public_address
from lab.topology import Topology


def make_key(topology: Topology) -> None:
    """Create the lab's SSH key if it is missing."""
    key = topology.state / "id_ed25519"
    topology.state.mkdir(parents=True, exist_ok=True)
    if not key.exists():
        options = ["-q", "-t", "ed25519", "-N", "", "-C", topology.name, "-f", str(key)]
        subprocess.run(["ssh-keygen", *options], check=True)


def write_known_hosts(topology: Topology, hosts: list[Container], network: Network) -> None:
    """Write the hosts' keys to known_hosts; they are read through Docker and so can be trusted."""
    lines = []
    for container in hosts:
        key = execute(str(container.name), f"cat {HOST_KEY}.pub").stdout
        number = int(container.labels[NUMBER_LABEL])
        for address in (*host_addresses(network, number).values(), public_address(network, number)):
            lines.append(f"{address} {' '.join(key.split()[:2])}\n")
    (topology.state / "known_hosts").write_text("".join(lines))
