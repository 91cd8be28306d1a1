"""Pure functions that assign an app server to each session that moves out of Redis.

A session that moves into memory keeps its ID and its cookie, and neither names a server. So nginx
routes by the first character of the ID, the prefix (roles/lb/routes.py). Each server's slot owns
some of the prefixes.
"""

import re
from collections.abc import Collection, Iterable, Sequence

from roles.agent.slots.names import families_of, merged_prefixes
from roles.lb.backends import Backend
from roles.lb.cookies import PLAIN_UUID
from session_cluster.rollout.plan.model import Site, Slot

ALL_PREFIXES = "0123456789abcdef"
TOMCAT_ID = r"[0-9A-F]{16,}\.[0-9a-f]{8,10}"
# Matches random (version 4) UUIDs, which are Spring Session's default session IDs.
RANDOM_UUID = "[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}"


def hosts_by_prefix(site: Site) -> dict[str, str]:
    """Return the one host that owns each prefix. Prefixes without an owner are missing.

    The routes that nginx has loaded decide, because a server that has been away still claims the
    prefixes that it had when it left. If routes contradict each other, the first wins, as in nginx.
    """
    claims = sorted(site.backends, key=lambda backend: not backend.profile.pins_visitors)
    shares = [(backend.host, backend.prefixes) for backend in claims]
    for server in site.servers:
        # A server may keep a prefix that has no route, unless another server uses Redis. The IDs of
        # that server's sessions could begin with the prefix.
        if not any(each.profile.in_redis and each.host != server.host for each in site.backends):
            shares += [(server.host, slot.prefixes) for slot in server.slots]
    return {prefix: host for host, prefixes in reversed(shares) for prefix in prefixes}


def stale_slot_ids(site: Site) -> set[str]:
    """Return the IDs of slots that still use Redis because their server was away during a swap.

    Such a slot must get no visitors until it has restarted with a new ID. Old affinity cookies name
    it, and would win over the prefixes of sessions that are now in another server's memory.
    """
    if not any(each.prefixes and each.profile.pins_visitors for each in site.backends):
        return set()
    present = {each.host for each in site.backends if each.state == "active"}
    returning = (server for server in site.servers if server.host not in present)
    in_redis = {slot.id for server in returning for slot in server.slots if slot.profile.in_redis}
    return in_redis - {each.id for each in site.backends if each.state == "draining"}


def ids_without_share(site: Site) -> set[str]:
    """Return the IDs of the draining Redis slots that have got no share of the prefixes.

    That happens if other servers own all prefixes before a swap to `sticky`, or if the slot is down
    during the swap. Such a slot needs a new ID to become active again. nginx would otherwise follow
    its old affinity cookies, also for sessions that have moved into another server's memory.
    """
    owners = {slot.server for slot in site.slots if slot.prefixes and slot.profile.pins_visitors}
    draining = (slot for slot in site.slots if slot.state == "draining" and slot.profile.in_redis)
    return {slot.id for slot in draining if not slot.prefixes and owners - {slot.server}}


def valid_families(site: Site, host: str, slot: Slot) -> tuple[str, ...]:
    """Return a slot's families, without those whose sessions may have left Redis in its absence."""
    if not (slot.profile.in_redis and any(site.loaded)):
        return slot.families
    routed = (each for each in site.backends if each.host == host)
    known = families_of(name for each in routed for name in (each.id, *each.families))
    return tuple(family for family in slot.families if family in known)


def share_out(slots: Sequence[Slot], all_slots: Iterable[Slot]) -> dict[str, str]:
    """Divide the prefixes among `slots`; return the prefixes by slot key.

    A slot that has sessions in memory keeps the prefixes that it already owns.
    """
    fixed = {slot.key: slot.prefixes for slot in all_slots if slot.profile.pins_visitors}
    shares = {slot.key: fixed.get(slot.key, "") for slot in slots}
    for prefix in ALL_PREFIXES:
        if shares and prefix not in "".join(fixed.values()):
            smallest = min(shares, key=lambda key: len(shares[key]))
            shares[smallest] = merged_prefixes(shares[smallest], prefix)
    return shares


def slots_named_by(session_ids: Iterable[str]) -> frozenset[str]:
    return frozenset(each.partition(".")[2] for each in session_ids if "." in each)


def owner_of(session_id: str, slots: Sequence[Slot]) -> str | None:
    """Return the server to which nginx routes a session.

    The session ID "9C41.3fa85f6457" goes to slot 3fa85f6457, or to that slot's successor. If
    neither exists, the session goes to the in-memory slot that owns the prefix "9".

    `slots` must be in the order of nginx's routes: in-memory slots first, then Redis slots.
    """
    slot_id = session_id.partition(".")[2]
    named = (slot for slot in slots if slot_id.startswith((slot.id, *slot.families)))
    in_memory = (slot for slot in slots if slot.profile.pins_visitors)
    by_prefix = (slot for slot in in_memory if session_id[0].lower() in slot.prefixes)
    return next((slot.server for slot in (*named, *by_prefix)), None)


def hides_redis_sessions(before: Sequence[Backend], after: Sequence[Backend]) -> bool:
    """Return whether a reload sends visitors with a session in Redis to a server without Redis.

    A slot that uses Redis and has no prefixes creates IDs with any prefix. Its affinity cookie
    takes precedence over the prefix, but only while the slot is active.
    """

    def routed_by_affinity(backends: Sequence[Backend]) -> set[str]:
        active = (each for each in backends if each.state == "active")
        return {each.id for each in active if each.profile.in_redis and not each.prefixes}

    with_redis = {each.host for each in (*before, *after) if each.profile.in_redis}
    has_owner_without_redis = any(each.prefixes and each.host not in with_redis for each in after)
    return has_owner_without_redis and bool(routed_by_affinity(before) - routed_by_affinity(after))


def depends_on_cookie_deletion(session_ids: Collection[str], servers: int) -> bool:
    """Return whether an outdated cookie could lead to the wrong server after the move.

    nginx prefers Spring Session's cookie, so only sessions that began in Tomcat are affected.
    """
    return servers > 1 and any(re.fullmatch(TOMCAT_ID, each) for each in session_ids)


def reason_against_routing(session_ids: Collection[str], servers: int) -> str:
    """Return why nginx couldn't route some of these sessions after the move, or else ""."""
    # Kit version 0.4.0 renamed the sessions that it moved into Redis. For example, the cookie still
    # has the Tomcat ID "9C41...", but Redis has a derived UUID "2b7e...". The session would move to
    # the server that owns "2", while nginx would send the visitor to the server that owns "9".
    #
    # So with several servers, require UUIDs to have the version 4 format. This check detects about
    # 63 of 64 derived UUIDs. The rest have that format by chance.
    uuid = RANDOM_UUID if servers > 1 else PLAIN_UUID
    if all(re.fullmatch(f"{uuid}|{TOMCAT_ID}", each) for each in session_ids):
        return ""
    return "some have IDs that the app has made itself, or that a swap by kit 0.4.0 has changed"
