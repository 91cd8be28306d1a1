"""What an adoption adds to the cluster's model."""

from dataclasses import dataclass
from typing import TYPE_CHECKING, cast

from roles.agent.facts import Found
from roles.engine.facts import by_name, facts, flag
from roles.engine.member import Member
from roles.engine.paths import AppPath, EnginePaths
from roles.lb.facts import LbFacts
from session_cluster.features.adoption.old_apps import old_ports
from session_cluster.features.adoption.settings import AdoptionSettings
from session_cluster.shared.cluster.features import Declarations

if TYPE_CHECKING:
    from session_cluster.shared.cluster.cluster import Cluster


@dataclass(frozen=True)
class FoundApp:
    """A running hand-started app: its memory in MB, and its dedicated systemd unit, if any."""

    mb: int
    unit: str = ""


def found_apps(found: Found) -> dict[int, FoundApp]:
    rows = (line.split() for line in found.get("old_app", ()))
    return {int(port): FoundApp(int(mb), *unit) for port, mb, *unit in rows}


@dataclass(frozen=True)
class AdoptionFacts:
    """The old apps on a host."""

    # The running apps by port, and the memory in MB that each stopped app has used.
    old_apps: dict[int, FoundApp] = facts(found_apps)
    old_stopped: dict[str, int] = by_name(read=int)
    is_firewall_loaded: bool = flag("firewall_loaded")


def adoption_facts(found: LbFacts) -> AdoptionFacts:
    return cast(AdoptionFacts, found)


class AdoptionPaths(EnginePaths):
    """The systemd service of the guard."""

    guard_unit = AppPath("session-cluster-{app}-adoption.service")
    guard_unit_file = AppPath("/etc/systemd/system/session-cluster-{app}-adoption.service")


def _fact_variables(cluster: "Cluster", member: Member) -> dict[str, str]:
    return {"old_ports": " ".join(map(str, old_ports(cluster, member)))}


def _public_ports(cluster: "Cluster", member: Member) -> dict[int, str]:
    """Keep the old apps' ports open, so that their existing clients can still connect."""
    return dict.fromkeys(old_ports(cluster, member), "adopt_apps")


DECLARATIONS = Declarations(
    AdoptionSettings,
    AdoptionFacts,
    AdoptionPaths,
    fact_variables=_fact_variables,
    public_ports=_public_ports,
)
