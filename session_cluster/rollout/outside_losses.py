"""Finds the sessions that a deploy ends by its changes to Redis, outside the rollout's steps."""

from collections.abc import Iterator, Mapping
from math import ceil

from roles.engine.member import Member
from roles.redis.memory import redis_share_mb
from roles.redis.steps import planned_changes
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.cluster.redis_sessions import count_redis_sessions
from session_cluster.shared.run.run import Run

REDIS_STARTS_EMPTY = (
    "Redis restarts with another dir, appenddirname or appendfilename than it has now, and so "
    "without its sessions. `backup` before the run and `restore` after it bring them back."
)
ALL_HOSTS_ARE_NEW = (
    "All app servers and Redis hosts are new, so the sessions on the old ones are lost. To keep "
    "them, replace the hosts role by role: docs/hosts.md."
)
NAMESPACE_HAS_CHANGED = (
    "All app servers are new and session_namespace has changed, so the sessions in Redis are lost. "
    "To keep them, restore session_namespace."
)


def losses_by_redis_changes(run: Run) -> list[str]:
    cluster, group = run.cluster, run.cluster.redis_group
    losses = losses_by_replacement(cluster, {each: run.facts(each) for each in run.members})
    is_used = any(slot.session_store for each in cluster.app for slot in run.facts(each).slots)
    if not is_used or count_redis_sessions(cluster, run.facts) == 0:
        return losses
    # A host of a replicated group gets its data back from the others.
    restarts = () if group.replicates else filter(None, planned_changes(run.redis))
    losses += [REDIS_STARTS_EMPTY for restart in restarts if restart.starts_empty]
    return [*losses, *planned_evictions(run)]


def planned_evictions(run: Run) -> Iterator[str]:
    """Yield a sentence for each Redis whose data exceeds the lower limit that it is to get."""
    group = run.cluster.redis_group
    for member in filter(group.deploys, run.cluster.redis):
        facts = run.facts(member)
        limit = redis_share_mb(group, member, facts.memory_mb, facts.redis_memory_mb)
        used = ceil((facts.redis_used_bytes or 0) / 2**20)
        if limit < min(used, facts.redis_memory_mb or 0):
            yield (
                f"Redis on {member.name} uses {used} MB, and would evict sessions to fit into its "
                f"new limit of {limit} MB. Raise redis_memory_percent."
            )


def losses_by_replacement(cluster: Cluster, all_facts: Mapping[Member, HostFacts]) -> list[str]:
    """Return a sentence if all app servers are new, and won't find the sessions in Redis."""
    settings = cluster.settings
    was_clustered = any(all_facts[lb].balancing == "round_robin" for lb in cluster.lb)
    has_old_server = any(all_facts[each].release for each in cluster.app)
    deploys_redis = any(map(cluster.redis_group.deploys, cluster.redis))
    if not was_clustered or has_old_server or not deploys_redis:
        return []
    if not any(all_facts[each].redis for each in cluster.redis):
        return [ALL_HOSTS_ARE_NEW]
    users = (user for each in cluster.redis for user in all_facts[each].redis_users)
    app_user = next((user for user in users if user.name == settings.app_name), None)
    if app_user and settings.session_keys not in app_user.prefixes:
        return [NAMESPACE_HAS_CHANGED]
    return []
