"""Pure functions that decide nginx's backends, and detect the sessions that a reload cuts off."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from hashlib import sha256

from roles.agent.hold.backends import STANDBY
from roles.lb.backends import ID_LENGTH, Backend
from roles.profile import Profile
from session_cluster.rollout.plan.model import AFTER_LINGER, Place, Server, Site, Slot, Where
from session_cluster.rollout.plan.projection import Projection


def backends_of(future: Projection, server: Server, held: Sequence[Slot]) -> Iterator[Backend]:
    for slot in future.in_use(server.name):
        # Out of rotation, a silent slot would leave its visitors to slots that don't use Redis.
        is_needed = slot.listens and slot.profile.in_redis and bool(future.in_memory())
        is_unfit = not (slot.answers or is_needed) or slot.id in future.stale_ids
        is_out = slot.state == "active" and is_unfit and future.in_rotation()
        is_held = slot in held or slot.key in future.paused
        routed = future.successors.get(slot.key, slot)
        yield Backend(
            routed.id,
            f"{server.host}:{slot.port}",
            routed.profile,
            "out" if is_out else slot.state,
            until=slot.until,
            held_by=future.goal.lock_id if is_held else "",
            families=routed.families,
            prefixes=slot.prefixes,
        )
        if slot.is_shared:
            other = future.other(slot)
            yield Backend(other.id, f"{server.host}:{other.port}", other.profile, STANDBY)
    if not future.in_use(server.name):
        # Without a placeholder backend, ip_hash would reassign the other servers' visitors.
        identity = sha256(server.host.encode()).hexdigest()[:ID_LENGTH]
        yield Backend(identity, f"{server.host}:{future.goal.ports[0]}", Profile.NONE, "out")


def removed_backends(future: Projection, is_final: bool) -> tuple[list[Backend], list[Place]]:
    """Return the backends of servers that have left the inventory, but still keep visitors.

    Also return the keys for `Plan.losses` under which sessions on removed servers end.
    """
    backends, losses = [], []
    for each in {each.id: each for each in future.site.removed_backends}.values():
        if not each.profile.pins_visitors or each.state == STANDBY:
            continue
        if each.state != "removed":
            losses.append(Place(Where.LINGERING_HOST, each.host))
            each = replace(each, state="removed", until=AFTER_LINGER)
        prefixes = _prefixes_after_removal(future, each)
        is_stopped = is_final and future.goal.draining == "stop"
        # Some sessions on the removed server may be reachable only by prefix.
        if is_stopped or prefixes != each.prefixes:
            losses.append(Place(Where.HOST, each.host))
        if not is_stopped and (each.until == AFTER_LINGER or each.until >= future.site.now):
            backends.append(replace(each, prefixes=prefixes))
    return backends, losses


def _prefixes_after_removal(future: Projection, removed: Backend) -> str:
    """Return the prefixes that nginx can still route to a server that has been removed."""
    if any(slot.profile.in_redis for slot in future.active()):
        # The ID of a session in Redis can begin with any prefix.
        return ""
    taken = "".join(slot.prefixes for slot in future.slots.values())
    owned = future.owned_prefixes(removed.host, removed.prefixes)
    return "".join(prefix for prefix in owned if prefix not in taken)


def leaves_redis_behind(site: Site, before: Sequence[Backend], after: Sequence[Backend]) -> bool:
    """Return whether `after` has no way to Redis, which only absent servers have used."""
    hosts = {each.host for each in before if each.profile.in_redis}
    # After a killed swap, nginx may still list a slot that has left Redis since.
    with_redis = {s.host for s in site.servers if any(slot.profile.in_redis for slot in s.slots)}
    has_redis = any(each.profile.in_redis for each in after)
    return bool(hosts - site.present_hosts) and hosts.isdisjoint(with_redis) and not has_redis


def strands_sessions(site: Site, before: Sequence[Backend], after: Sequence[Backend]) -> bool:
    """Return whether `after` lacks a route that has led to a removed or skipped server."""
    present = site.present_hosts
    remaining = {(each.id, each.prefixes) for each in after}
    return any(
        (each.id, each.prefixes) not in remaining
        for each in before
        if each.host not in present and each.profile.pins_visitors and each.state != STANDBY
        if each.state != "removed" or not 0 <= each.until < site.now
    )
