"""Reads the cluster from a pyinfra inventory."""

from functools import cache

from pyinfra.api.inventory import Inventory

from roles.engine.errors import RefusedError
from roles.engine.member import InventoryHost
from roles.engine.pyinfra_internals import are_readers_replaced
from session_cluster.cluster.cluster import Cluster, build_cluster


def inventory_hosts(inventory: Inventory) -> list[InventoryHost]:
    """Return the hosts of a pyinfra inventory with their merged data.

    Raises RefusedError if pyinfra has not read the kit's config.py.
    """
    if not are_readers_replaced():
        raise RefusedError(
            "This run would miss the kit's defaults and safety checks, because pyinfra was started "
            "outside the kit's folder: run `session-cluster pyinfra` with the same arguments."
        )
    return [InventoryHost(host.name, tuple(host.groups), host.data.dict()) for host in inventory]


@cache
def cluster_of(inventory: Inventory) -> Cluster:
    """Return the cluster of a pyinfra inventory; all its hosts share one."""
    return build_cluster(inventory_hosts(inventory))
