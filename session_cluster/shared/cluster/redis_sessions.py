"""Finds the slots that serve sessions from Redis, and counts those sessions.

A slot is one of the two JVM instances of an app server, blue or green.
"""

from roles.agent.slots.facts import SlotFacts
from roles.agent.slots.session_store import SessionStore
from roles.app.facts import AppFacts
from roles.engine.member import Member
from roles.redis.access import redis_places
from roles.redis.facts import RedisFacts
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import FactsOf


def slot_with_redis_sessions(facts: AppFacts) -> SlotFacts | None:
    """Return the server's slot that serves sessions from Redis, even if that slot is down.

    That slot is either the active slot, which gets new visitors, or the draining slot, which was
    active before. If both use Redis, the active slot serves all sessions and is returned. Returns
    None if neither slot uses Redis.
    """
    slots = (facts.slot("active"), facts.slot("draining"))
    return next((slot for slot in slots if slot.session_store), None)


def count_redis_sessions(cluster: Cluster, facts: FactsOf) -> int | None:
    """Return the number of sessions in the Redis that the slots use; None if it is unknown.

    The Redis addresses come from the running slots' configuration, not from the inventory. The
    inventory may already name a new Redis while a draining slot still has its sessions in the old
    Redis.
    """
    slots = filter(None, (slot_with_redis_sessions(facts(server)) for server in cluster.app))
    stores = {slot.session_store for slot in slots if slot.session_store}
    hosts_by_store = [hosts_of_store(cluster, facts, store) for store in stores]
    if not all(hosts_by_store):
        return None
    hosts = [member for each in hosts_by_store for member in each] if stores else cluster.redis
    counts = (facts(member).sessions_in_redis for member in hosts)
    return max((count for count in counts if count is not None), default=None)


def configured_store(cluster: Cluster) -> SessionStore:
    settings = cluster.settings
    addresses = redis_places(cluster.redis_group)
    return SessionStore(settings.session_namespace, addresses, settings.redis_tls)


def is_configured_redis(cluster: Cluster, store: SessionStore) -> bool:
    """Return whether a slot's session store is the Redis that the settings and inventory describe.

    For a Redis that the kit manages, the store and the inventory only need to have one host in
    common. The sessions survive if the operator adds, removes or replaces the other Redis hosts.
    """
    settings, configured = cluster.settings, configured_store(cluster)
    if store.uses_sentinel:
        return not store.hosts.isdisjoint(configured.hosts)
    if settings.redis_address:
        return store.addresses == configured.addresses
    port = settings.redis_tls_port if store.uses_tls else settings.redis_port
    return any(f"{each.url_address}:{port}" in store.addresses for each in cluster.every_redis)


def hosts_of_store(cluster: Cluster, facts: FactsOf, store: SessionStore) -> list[Member]:
    """Return the hosts whose Redis or Sentinel listens at one of the store's addresses.

    Hosts outside the inventory group `redis` are searched too. An app server or load balancer may
    still run Redis after it was removed from that group.
    """
    return [member for member in cluster.members if serves_store(member, facts(member), store)]


def serves_store(member: Member, facts: RedisFacts, store: SessionStore) -> bool:
    tls_port = facts.redis_tls.port if facts.redis_tls else None
    ports = (facts.redis_listens, tls_port, facts.sentinel_listens)
    return any(f"{member.url_address}:{port}" in store.addresses for port in ports)
