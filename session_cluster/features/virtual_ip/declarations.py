"""What keepalived adds to the cluster's model. nginx owns the setting `virtual_ip`."""

from typing import TYPE_CHECKING, cast

from roles.engine.member import Member
from session_cluster.features.virtual_ip.facts import VirtualIpFacts
from session_cluster.features.virtual_ip.paths import VirtualIpPaths, keepalived_file
from session_cluster.features.virtual_ip.plan import virtual_address_error
from session_cluster.shared.cluster.features import Declarations

if TYPE_CHECKING:
    from session_cluster.shared.cluster.cluster import Cluster
    from session_cluster.shared.cluster.facts import HostFacts

# The `patch` command uses nftables to move the virtual IP without breaking connections.
PACKAGES = ("keepalived", "nftables")


def _packages(cluster: "Cluster", member: Member) -> tuple[str, ...]:
    return PACKAGES if cluster.settings.virtual_ip and member in cluster.lb else ()


def _fact_variables(cluster: "Cluster", member: Member) -> dict[str, str]:
    address = cluster.settings.virtual_ip if member in cluster.lb else ""
    files = (
        VirtualIpPaths.keepalived_check,
        VirtualIpPaths.keepalived_let_go,
        VirtualIpPaths.keepalived_unit_options,
        keepalived_file(address),
    )
    return {"virtual_ip": address, "keepalived_files": " ".join(files) if address else ""}


def _lb_errors(cluster: "Cluster", member: Member, facts: "HostFacts") -> list[str | None]:
    return [virtual_address_error(cluster.settings.virtual_ip, member, cast(VirtualIpFacts, facts))]


DECLARATIONS = Declarations(
    facts=VirtualIpFacts,
    paths=VirtualIpPaths,
    known_packages=PACKAGES,
    packages=_packages,
    fact_variables=_fact_variables,
    lb_errors=_lb_errors,
)
