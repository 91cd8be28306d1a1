"""Finds changes that would take the sessions to another Redis."""

from collections.abc import Mapping, Sequence

from roles.engine.member import Member
from roles.redis.access import redis_places
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import HostFacts


def moved_redis(cluster: Cluster, member: Member, facts: HostFacts) -> str | None:
    """Report that the settings move a running server's sessions elsewhere; None if they don't.

    During the rollout, updated servers would not see the sessions of the others, and the
    others would fail if their Redis has already moved.
    """
    settings = cluster.settings
    is_running = member in cluster.app and facts.answers and facts.profile.in_redis
    if not is_running or not settings.session_profile.in_redis:
        return None
    found, namespace = facts.session_redis, facts.session_namespace or ""
    same_redis = _is_same_redis(cluster, found, facts.session_tls)
    if namespace == settings.session_namespace and same_redis:
        return None
    places = " and ".join(redis_places(cluster.redis_group))
    return (
        f"it keeps its sessions at {' and '.join(found)} as {namespace}:*, but the settings say "
        f"{places} as {settings.session_namespace}:*. This change "
        "would lose every session, and requests would fail during the rollout. To give "
        "each visitor just one new session instead, deploy with --data session_profile=sticky "
        "first, then deploy this change. New Redis hosts keep the sessions if they join the old "
        "primary first, and it leaves last: docs/patching.md."
    )


def replaced_at_once(cluster: Cluster, all_facts: Mapping[Member, HostFacts]) -> list[str]:
    """Warn that a site with sessions in Redis gets only new app servers and new Redis hosts.

    That is not refused, because the old hosts may be lost.
    """
    was_clustered = any(all_facts[lb].balancing == "round_robin" for lb in cluster.lb)
    is_new = not any(all_facts[each].redis or all_facts[each].release for each in cluster.members)
    if not (was_clustered and is_new and any(map(cluster.redis_group.deploys, cluster.redis))):
        return []
    return [
        "All app servers and Redis hosts are new, so the sessions on the old ones are lost. To "
        "keep them, replace the hosts role by role: docs/patching.md."
    ]


def _is_same_redis(cluster: Cluster, found: Sequence[str], uses_tls: bool) -> bool:
    """Return whether a server's current Redis is the configured one.

    The sessions stay the same if one Redis host becomes several, or several become one, and if only
    some of several hosts are replaced.
    """
    settings = cluster.settings
    if len(found) != 1:
        return not _hosts(found).isdisjoint(_hosts(redis_places(cluster.redis_group)))
    if settings.redis_address:
        return found[0] in redis_places(cluster.redis_group)
    port = settings.redis_tls_port if uses_tls else settings.redis_port
    return found[0] in [f"{member.url_address}:{port}" for member in cluster.every_redis]


def _hosts(addresses: Sequence[str]) -> set[str]:
    return {address.rpartition(":")[0] for address in addresses}
