"""What the firewall adds to the cluster's model."""

from typing import TYPE_CHECKING, cast

from roles.engine.member import Member
from session_cluster.features.firewall.facts import FirewallFacts
from session_cluster.features.firewall.paths import FirewallPaths
from session_cluster.features.firewall.settings import FirewallSettings
from session_cluster.shared.cluster.features import Declarations

if TYPE_CHECKING:
    from session_cluster.shared.cluster.cluster import Cluster


def _fact_variables(cluster: "Cluster", member: Member) -> dict[str, str]:
    return {"firewall": cast(FirewallSettings, cluster.settings).firewall}


DECLARATIONS = Declarations(
    FirewallSettings, FirewallFacts, FirewallPaths, ("nftables",), fact_variables=_fact_variables
)
