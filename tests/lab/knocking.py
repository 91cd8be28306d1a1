"""Find the open ports of a lab's hosts, from each of them and from outside."""

import subprocess
from collections.abc import Collection, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from itertools import product
from pathlib import Path
from shlex import join

from lab.engine import engine
from lab.network import host_addresses
from tests.lab.rig import Rig

SCRIPT = Path(__file__).with_suffix(".pl")
# Lost packets are sent again after one second, and after three.
SECONDS = 4
# This machine, which does not belong to the cluster.
ELSEWHERE = "elsewhere"
FAMILIES = ("IPv4", "IPv6")
# The title of the table in the report.
MATRIX = "open ports between hosts"
# The services, and their ports.
PORTS = {
    "SSH": "22",
    "HTTP": "80",
    "app": "8080",
    "Redis": "6379",
    "another": "9100",
    "VRRP": "VRRP",
}
# The source, the target, the address family and the service of a connection.
Way = tuple[str, str, str, str]


def ways(
    rig: Rig, sources: Sequence[str], targets: Sequence[str], ports: Mapping[str, object] = PORTS
) -> list[Way]:
    """Return the connections to try, from each source to each target.

    VRRP is only tried towards load balancers, and between two of them only in one direction: the
    first packet opens the sender's firewall for the reply.
    """
    lbs = rig.members("lb")
    return [
        (source, target, family, service)
        for source, target, family, service in product(sources, targets, FAMILIES, ports)
        if service != "VRRP"
        or (target in lbs and source != ELSEWHERE and (source not in lbs or source <= target))
    ]


def open_ways(rig: Rig, tried: Sequence[Way], ports: Mapping[str, object] = PORTS) -> set[Way]:
    """Return the connections that are open; all sources try at the same time."""
    network = engine().networks.get(rig.topology.name)
    addresses = {
        host.name: dict(zip(FAMILIES, host_addresses(network, host.number).values(), strict=False))
        for host in rig.topology.hosts
    }

    def try_from(source: str) -> list[Way]:
        ways_by_target = {
            f"{family} {addresses[target][family]} {ports[service]}": (
                source,
                target,
                family,
                service,
            )
            for start, target, family, service in tried
            if start == source
        }
        script = SCRIPT.read_text(encoding="utf-8")
        command = join(["perl", "-e", script, str(SECONDS), *ways_by_target])
        if source != ELSEWHERE:
            return [ways_by_target[line] for line in rig.run(source, command).splitlines()]
        ended = subprocess.run(["sh", "-c", command], capture_output=True, text=True, check=True)
        return [ways_by_target[line] for line in ended.stdout.splitlines()]

    sources = dict.fromkeys(way[0] for way in tried)
    with ThreadPoolExecutor(len(sources)) as pool:
        return {way for found in pool.map(try_from, sources) for way in found}


def table(tried: Sequence[Way], found: Collection[Way]) -> list[str]:
    """Return a table of the connections: a line for each service, a column for each source.

    4 and 6 stand for a service that is open over IPv4 and IPv6, a dot for one that is closed.
    """
    sources = list(dict.fromkeys(way[0] for way in tried))
    lines = [f"{'to | from':16}" + "".join(f"{source:>10}" for source in sources)]
    for target, service in dict.fromkeys((way[1], way[3]) for way in tried):
        line = f"{target:7}{service:9}"
        for source in sources:
            both = [
                way for family in FAMILIES if (way := (source, target, family, service)) in tried
            ]
            marks = [way[2][-1] if way in found else "." for way in both]
            line += f"{' '.join(marks):>10}"
        lines.append(line)
    return lines
