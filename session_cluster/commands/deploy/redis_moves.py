"""Detects a deploy or rollback that would lose sessions by using another Redis or key namespace.

The checks compare the new configuration with the session store of each running slot (one of an app
server's two JVM instances).
"""

from roles.agent.slots.facts import Revision, SlotFacts
from roles.agent.slots.session_store import SessionStore
from roles.engine.member import Member
from roles.profile import Profile
from session_cluster.rollout.plan.advice import deploy_command, stop_draining_command
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import FactsOf, HostFacts
from session_cluster.shared.cluster.redis_sessions import (
    configured_store,
    count_redis_sessions,
    is_configured_redis,
    slot_with_redis_sessions,
)

KEEP_BY_REPLICATION = (
    "To keep the sessions, first add the new Redis hosts as replicas of the old primary, and "
    "remove the old primary last: docs/hosts.md."
)


def redis_move_error(cluster: Cluster, member: Member, facts: FactsOf) -> str | None:
    """Return an error message if the new settings would cut a slot off from its sessions."""
    slot = _slot_to_protect(cluster, member, facts)
    if slot is None or slot.session_store is None:
        return None
    store = slot.session_store
    if cluster.settings.session_profile.in_redis:
        is_harmless = _is_configured_store(cluster, store) or _is_down_after_move(
            cluster, member, facts
        )
    else:
        is_harmless = _can_drain(cluster, store)
    if is_harmless:
        return None
    lines = [
        f"{_found(slot, store)}, but the settings say {_described(configured_store(cluster))}. "
        "This run would end those sessions. Let them drain first:",
        *_steps_to_drain(cluster, facts(member), store),
    ]
    if not is_configured_redis(cluster, store) and not _reconfigures(cluster, store):
        lines.append(KEEP_BY_REPLICATION)
    return "\n    ".join(lines)


def rollback_move_error(
    cluster: Cluster, member: Member, facts: FactsOf, target: Revision
) -> str | None:
    """Return an error message if the rollback's target would not find a slot's sessions."""
    slot = _slot_to_protect(cluster, member, facts)
    servers = map(facts, cluster.app)
    # Look up which session store the target revision (a release plus its settings) uses. Only a
    # server that still has the revision's files can report that.
    source = next((each for each in servers if target.name in each.session_store_of), None)
    if slot is None or slot.session_store is None or source is None:
        return None
    store, restored = slot.session_store, source.session_store_of[target.name]
    if target.name in source.with_own_redis and cluster.redis:
        # The revision used a Redis that the kit manages. The rollback points such a revision at the
        # inventory's current Redis hosts, but keeps the revision's key namespace.
        restored = configured_store(cluster)._replace(namespace=restored.namespace)
        is_same = restored.namespace == store.namespace and is_configured_redis(cluster, store)
    else:
        is_same = restored.has_same_sessions_as(store)
    if is_same:
        return None
    return (
        f"{_found(slot, store)}, but revision {target.name} would use {_described(restored)}. "
        "The rollback would end those sessions. Deploy that revision's JAR instead, with the Redis "
        "hosts and settings that the slot uses now: "
        "`session-cluster deploy INVENTORY --data app_jar=JAR`."
    )


def _slot_to_protect(cluster: Cluster, member: Member, facts: FactsOf) -> SlotFacts | None:
    """Return the server's slot that may have or may still create sessions in Redis, or None."""
    slot = slot_with_redis_sessions(facts(member)) if member in cluster.app else None
    # Always protect a slot to which nginx may still send new visitors. That applies to the active
    # slot. It also applies to a draining slot whose drain deadline (`until`) isn't set yet, because
    # the kit sets the deadline only after nginx has switched to the new slot.
    if slot is None or slot.state == "active" or not slot.until:
        return slot
    gets_new_sessions = any(facts(each).slot("active").session_store for each in cluster.app)
    is_vacant = not gets_new_sessions and count_redis_sessions(cluster, facts) == 0
    return None if is_vacant else slot


def _is_down_after_move(cluster: Cluster, member: Member, facts: FactsOf) -> bool:
    """Return whether this server's app is down, and the site already uses the new session store.

    Such a server serves no visitors from its old session store, so the deploy may reconfigure the
    server. The site uses the new store if any server's active slot has the configured Redis and
    namespace.
    """
    stores = (facts(server).slot("active").session_store for server in cluster.app)
    has_site_moved = any(store and _is_configured_store(cluster, store) for store in stores)
    return has_site_moved and not (facts(member).answers or facts(member).is_silent)


def _can_drain(cluster: Cluster, store: SessionStore) -> bool:
    """Return whether a draining slot can still reach its sessions in `store` after this deploy."""
    if not _reconfigures(cluster, store):
        return True
    # A draining JVM isn't restarted, so it still needs its old Redis port (plain or TLS), and
    # Sentinel if it used Sentinel. But the deploy closes that port and stops Sentinel if the new
    # settings don't need them.
    keeps_protocol = store.uses_tls == cluster.settings.redis_tls
    keeps_sentinel = cluster.redis_group.replicates or not store.uses_sentinel
    return _is_configured_store(cluster, store) and keeps_protocol and keeps_sentinel


def _reconfigures(cluster: Cluster, store: SessionStore) -> bool:
    """Return whether this deploy configures the port and the app's ACL on a host of `store`."""
    group = cluster.redis_group
    return any(group.deploys(each) and each.url_address in store.hosts for each in cluster.redis)


def _is_configured_store(cluster: Cluster, store: SessionStore) -> bool:
    has_same_namespace = store.namespace == cluster.settings.session_namespace
    return has_same_namespace and is_configured_redis(cluster, store)


def _found(slot: SlotFacts, store: SessionStore) -> str:
    return f"its {slot.state} slot ({slot.name}) keeps sessions at {_described(store)}"


def _described(store: SessionStore) -> str:
    tls = " with TLS" if store.uses_tls else ""
    return f"{' and '.join(store.addresses)}{tls} as {store.namespace}:*"


def _steps_to_drain(cluster: Cluster, facts: HostFacts, store: SessionStore) -> list[str]:
    has_left_redis = facts.slot("active").session_store is None
    profile = (facts.slot("active").profile if has_left_redis else None) or Profile.STICKY
    deploy = deploy_command(profile)
    drain = (
        "Wait until the draining slots have stopped, or end their sessions now: "
        f"{stop_draining_command(profile)}."
    )
    if has_left_redis:
        steps = [drain, "Repeat this run."]
    elif cluster.settings.has_own_data and _reconfigures(cluster, store):
        # The operator must restore the old Redis settings before switching to in-memory sessions.
        # This app also uses Redis for its own data, so every deploy
        # configures Redis. The new settings would cut the draining slot off from its sessions.
        steps = [
            f"Undo the change of Redis's settings, and run {deploy}.",
            drain,
            "Make the change again, and repeat this run.",
        ]
    else:
        steps = [f"Run {deploy}.", drain, "Repeat this run."]
    return [f"{number}. {step}" for number, step in enumerate(steps, start=1)]
