"""Read the configuration of a lab from the environment."""

import os
import re
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Literal, cast, get_args

from lab.errors import LabError

SUITES = ("bookworm", "trixie")
GROUPS = ("lb", "app", "redis")
DEFAULT_TOPOLOGY = "lb=1,app=2,redis=1"
# Short names that TOPOLOGY accepts.
TOPOLOGIES = {"one": "app=1", "ha": "lb=2,app=3,redis=3"}
# The most hosts that a group can have.
ALL = 99
DEFAULT_NAME = "session-cluster"
# The address family that the inventory uses for the hosts.
Family = Literal["ipv4", "ipv6"]
PROJECT = Path(__file__).parent.parent
STATE = PROJECT / ".lab"


@dataclass(frozen=True)
class LabHost:
    """A host of a lab: its name, such as app2, its group and its number in the network."""

    name: str
    group: str
    number: int


@dataclass(frozen=True)
class Cloud:
    """A provider's network. With `nat`, this machine reaches the hosts only at public addresses.

    The firewall allows `open_ports` from this machine and `private_ports` between the hosts; all
    ports if there are none.
    """

    nat: bool = False
    open_ports: tuple[int, ...] = ()
    private_ports: tuple[int, ...] = ()


@dataclass(frozen=True)
class Topology:
    """A lab: its name, Debian suite, number of hosts in each group, and address family.

    With `light`, app servers run a small process instead of a JVM (lab/light.py). With `python`,
    the hosts have Python before the first deploy, as cloud images do. `newer` has the
    names of hosts that already run the newest suite. lab/ubuntu.py explains `like_ubuntu`.
    Hosts already have the packages of their role (lab/packages.py), except the first `bare` ones
    of each group in `bare_groups`.
    """

    name: str
    suite: str
    counts: Mapping[str, int]
    family: Family = "ipv4"
    light: bool = False
    python: bool = False
    newer: frozenset[str] = frozenset()
    cloud: Cloud = Cloud()
    memory_gb: int | None = None
    like_ubuntu: bool = False
    bare: int = 0
    bare_groups: tuple[str, ...] = GROUPS

    @property
    def hosts(self) -> list[LabHost]:
        """Return all hosts, in the order of the groups.

        A host keeps its number in the network if the lab grows.
        """
        return [
            LabHost(f"{group}{i + 1}", group, i * len(GROUPS) + place)
            for place, group in enumerate(GROUPS)
            for i in range(self.counts.get(group, 0))
        ]

    @property
    def state(self) -> Path:
        """Return the folder of the lab's SSH key and known hosts."""
        return STATE / self.name

    def suite_of(self, host: LabHost) -> str:
        return SUITES[-1] if host.name in self.newer else self.suite

    def is_bare(self, host: LabHost) -> bool:
        return host.group in self.bare_groups and host.number // len(GROUPS) < self.bare

    def container(self, host: LabHost) -> str:
        """Return the name of a host's container."""
        return f"{self.name}-{host.name}"


def read_topology(environment: Mapping[str, str] = os.environ) -> Topology:
    """Read the variables that .github/lab.md lists.

    Raises LabError, with the accepted values, if one is invalid.
    """
    name = environment.get("LAB_NAME") or DEFAULT_NAME
    if not re.fullmatch(r"[a-z][a-z0-9-]{0,40}", name):
        raise LabError(f"LAB_NAME is {name!r}: expected lower-case letters, digits and -.")
    suite = environment.get("SUITE") or SUITES[0]
    if suite not in SUITES:
        raise LabError(f"SUITE is {suite!r}: expected {' or '.join(SUITES)}.")
    family = environment.get("ADDRESSES") or "ipv4"
    if family not in get_args(Family):
        raise LabError(f"ADDRESSES is {family!r}: expected {' or '.join(get_args(Family))}.")
    counts = _counts(environment.get("TOPOLOGY") or DEFAULT_TOPOLOGY)
    memory = environment.get("MEMORY_GB")
    if memory and memory not in ("1", "2", "4"):
        raise LabError(f"MEMORY_GB is {memory!r}: expected 1, 2 or 4.")
    like_ubuntu = bool(environment.get("LIKE_UBUNTU"))
    if like_ubuntu and suite != "trixie":
        raise LabError("LIKE_UBUNTU needs the packages of SUITE=trixie.")
    ports = (_ports(environment, name) for name in ("OPEN_PORTS", "PRIVATE_PORTS"))
    return Topology(
        name,
        suite,
        counts,
        cast(Family, family),
        light=bool(environment.get("LIGHT")),
        cloud=Cloud(bool(environment.get("NAT")), *ports),
        memory_gb=int(memory) if memory else None,
        like_ubuntu=like_ubuntu,
        bare=ALL,
    )


def _ports(environment: Mapping[str, str], name: str) -> tuple[int, ...]:
    text = environment.get(name, "")
    if not re.fullmatch(r"(\d{1,5}(,\d{1,5})*)?", text):
        raise LabError(f"{name} is {text!r}: expected ports, such as 22,80.")
    return tuple(map(int, re.findall(r"\d+", text)))


def _counts(text: str) -> dict[str, int]:
    counts: dict[str, int] = {}
    for part in TOPOLOGIES.get(text, text).split(","):
        match = re.fullmatch(r"(\w+)=(\d{1,2})", part.strip())
        if not match or match[1] not in GROUPS or match[1] in counts:
            raise LabError(
                f"TOPOLOGY is {text!r}: expected something like {DEFAULT_TOPOLOGY}, one or ha."
            )
        counts[match[1]] = int(match[2])
    return counts
