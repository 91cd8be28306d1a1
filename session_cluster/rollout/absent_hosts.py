"""The plan's sentences about hosts that a run skips, or that have left the inventory."""

from roles.engine.member import Member
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import FactsOf


def announced_left_behind(cluster: Cluster) -> list[str]:
    """Report the hosts that the run skips because of `without`, and the consequences."""
    servers, lbs = _left(cluster, cluster.every_app), _left(cluster, cluster.every_lb)
    redis = _left(cluster, cluster.every_redis) if cluster.redis_group.replicates else []
    said = []
    if servers:
        said.append(
            f"Skips {_names(servers)}: no requests go there until a deploy without `without`. "
            f"App servers left: {len(cluster.app)} of {len(cluster.every_app)}."
        )
    if lbs:
        said.append(
            f"Skips {_names(lbs)}: if nginx still runs there, it also sends requests to servers "
            "that are restarting. Keep visitors away from it (DNS, or the load balancer in front)."
        )
    if redis:
        spare = len(cluster.redis) - cluster.redis_group.majority
        more = f"{spare} more may fail" if spare else "if one more fails, Redis rejects writes"
        said.append(
            f"Skips {_names(redis)}. Redis hosts left: {len(cluster.redis)} of "
            f"{len(cluster.every_redis)}, required: {cluster.redis_group.majority}; {more}."
        )
    return said


def lost_on_skipped(cluster: Cluster) -> list[str]:
    servers = _left(cluster, cluster.every_app)
    if servers and not cluster.settings.session_profile.in_redis:
        return [f"Sessions in the memory of {_names(servers)} are lost."]
    return []


def _left(cluster: Cluster, members: tuple[Member, ...]) -> list[str]:
    return [member.name for member in members if member.name in cluster.without]


def _names(servers: list[str]) -> str:
    return " and ".join(servers)


def announced_departures(cluster: Cluster, facts: FactsOf) -> list[str]:
    """Report servers that are no longer in the inventory, and how to clean them up."""
    members = {server.url_address for server in cluster.every_app}
    known = dict.fromkeys(server.address for lb in cluster.lb for server in facts(lb).upstream)
    removed = [address for address in known if address.rpartition(":")[0] not in members]
    if not removed:
        return []
    return [
        f"No longer in the inventory, and without new visitors: {_names(removed)}. The app "
        "and its secrets stay there until you remove them: session-cluster retire -y HOST --data "
        f"app_name={cluster.settings.app_name}."
    ]
