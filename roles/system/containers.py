"""Detects the ports of a host that are occupied by containers."""

import re
from ipaddress import ip_interface

from roles.agent.facts import Found

# The processes that hold a port for a container of Docker or Podman.
PROXIES = ("docker-proxy", "dockerd", "rootlesskit", "conmon", "rootlessport", "slirp4netns")
# Matches the systemd scope of a container. A listening process is in such a scope if its container
# uses the host's network.
SCOPE = re.compile(r"(docker|libpod)-[0-9a-f]{64}\.scope")
PUBLISHED = re.compile(
    r"(-d (?P<address>\S+) )?(! -i \S+ )?-p (?P<protocol>tcp|udp) .*--dport (?P<port>\d+) "
)


def is_container(unit: str, command: str) -> bool:
    return command in PROXIES or bool(SCOPE.fullmatch(unit))


def published_ports(found: Found) -> tuple[str, ...]:
    """Return the host's ports, such as 80/tcp, that NAT rules forward to containers.

    Packets to these ports bypass both the host's listening sockets and the firewall's input chain.
    Ports that are published only on a loopback address are left out.
    """
    rules = filter(None, map(PUBLISHED.search, found.get("container_rule", ())))
    ports = (
        f"{rule['port']}/{rule['protocol']}"
        for rule in rules
        if not (rule["address"] and ip_interface(rule["address"]).ip.is_loopback)
    )
    return tuple(dict.fromkeys(ports))
