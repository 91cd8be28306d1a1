"""Return the hosts of the running lab in the format of pyinfra's inventory."""

import os
from typing import Any

from lab.engine import GROUP_LABEL, NUMBER_LABEL, engine, lab_containers
from lab.errors import LabError
from lab.light import light_data
from lab.network import host_addresses, public_address, visitor_addresses
from lab.topology import GROUPS, Topology

Host = tuple[str, dict[str, Any]]


def lab_groups(topology: Topology) -> dict[str, list[Host]]:
    """Return the hosts of each group of a lab with their connection data.

    Raises LabError if the lab is not running.
    """
    containers = lab_containers(topology.name)
    if not containers:
        raise LabError(f"The lab {topology.name} is not running. Start it with `make lab-up`.")
    network = engine().networks.get(topology.name)
    groups: dict[str, list[Host]] = {group: [] for group in GROUPS}
    for container in containers:
        group = container.labels[GROUP_LABEL]
        number = int(container.labels[NUMBER_LABEL])
        data: dict[str, Any] = {
            "ssh_hostname": host_addresses(network, number)[topology.family],
            "ssh_user": "admin",
            "ssh_key": str(topology.state / "id_ed25519"),
            "ssh_known_hosts_file": str(topology.state / "known_hosts"),
            "_sudo": True,
        }
        if topology.cloud.nat:
            data |= {
                "address": data["ssh_hostname"],
                "ssh_hostname": public_address(network, number),
            }
        if group == "lb":
            data["visitor_addresses"] = visitor_addresses(network, topology.family)
        if restarts := os.environ.get("RESTARTS"):
            data["restarts"] = restarts
        if topology.light:
            data |= light_data(topology, group)
        groups[group].append((container.name.removeprefix(f"{topology.name}-"), data))
    if not groups["lb"]:
        groups["lb"], groups["redis"] = groups["app"][:1], groups["redis"] or groups["app"][:1]
    return groups
