"""Lists the optional features, and loads what they declare."""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from functools import cache
from importlib import import_module
from importlib.util import find_spec
from typing import TYPE_CHECKING, Any

from roles.engine.member import Member

if TYPE_CHECKING:
    from session_cluster.shared.cluster.cluster import Cluster
    from session_cluster.shared.cluster.facts import HostFacts
    from session_cluster.shared.cluster.settings import Settings

# The folders in session_cluster/features/, in the order in which the core calls them.
FEATURES = (
    "baseline",
    "certificates",
    "virtual_ip",
    "firewall",
    "monitoring",
    "migrations",
    "rehearsal",
    "adoption",
)


def nothing(*_: object) -> dict[Any, Any]:
    return {}


@dataclass(frozen=True)
class Declarations:
    """What a feature adds to the cluster's model. It applies even while the feature is off.

    The classes become bases of `Settings`, `HostFacts` and `Paths`. A feature reaches their
    attributes through `cast`, because they are hidden from the core (feature_bases.py).
    """

    settings: type | None = None
    facts: type | None = None
    paths: type | None = None
    # Every package that the feature may need, and those that a host needs with these settings.
    known_packages: tuple[str, ...] = ()
    packages: Callable[["Cluster", Member], Iterable[str]] = nothing
    # The variables of the feature's scripts/parts/facts.sh, besides the paths.
    fact_variables: Callable[["Cluster", Member], Mapping[str, str]] = nothing
    # TCP ports that must stay open to everyone, each with the name of its setting.
    public_ports: Callable[["Cluster", Member], Mapping[int, str]] = nothing
    # Raises RefusedError for a wrong file on the control machine.
    check_local_files: Callable[["Settings"], object] = nothing
    # Why a load balancer can't take its role. `init` reports these errors too.
    lb_errors: Callable[["Cluster", Member, "HostFacts"], Iterable[str | None]] = nothing


def of_each_feature(module: str, name: str) -> list[Any]:
    """Return the value `name` from each feature that has `module`."""
    modules = (f"session_cluster.features.{feature}.{module}" for feature in FEATURES)
    return [getattr(import_module(each), name) for each in modules if find_spec(each)]


@cache
def declarations() -> list[Declarations]:
    return of_each_feature("declarations", "DECLARATIONS")
