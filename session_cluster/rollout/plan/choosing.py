"""Pure functions that choose the slot that gets the desired revision, and the servers' order."""

from collections.abc import Iterator
from dataclasses import replace
from hashlib import sha256

from roles.agent.slots.names import FAMILY_LENGTH, families_of
from roles.lb.backends import ID_LENGTH
from session_cluster.rollout.plan.model import Abilities, Method, Server, Slot
from session_cluster.rollout.plan.projection import Projection
from session_cluster.rollout.plan.swap_into_redis import has_obstacle, will_move_to_redis


def target_of(future: Projection, server: Server) -> Slot | None:
    """Return the slot that becomes active on a server; None if nothing needs to change."""
    if server.name not in future.goal.revisions:
        return None
    slots = [future.slots[slot.key] for slot in server.slots]
    active, other = sorted(slots, key=lambda slot: slot.state != "active")
    in_place, blue_green = updated(future, active), updated(future, other)
    is_blocked = has_obstacle(future.goal, active) or _would_get_visitors_of(future, other, active)
    if not is_blocked and will_move_to_redis(future.goal, active):
        in_place = replace(in_place, takes_saved=True, ends_unmovable=future.goal.evicts(active))
    if future.runs_as(in_place):
        return None
    if future.runs_as(blue_green) and other.answers:
        return blue_green
    if server.obstacle or len(future.goal.ports) == 1 or active.state == "empty":
        return in_place
    if active.key in future.paused and (active.profile == in_place.profile or in_place.takes_saved):
        return in_place
    cost_in_place = _cost(future, active, in_place)
    prefers_one_jvm = bool(server.drawback) or not active.runs or active.sessions.are_on_disk
    if prefers_one_jvm and cost_in_place == 0:
        return in_place
    return in_place if cost_in_place < _cost(future, other, blue_green) else blue_green


def _would_get_visitors_of(future: Projection, draining: Slot, active: Slot) -> bool:
    """Return whether nginx routes `active`'s visitors to `draining` once `active`'s ID is gone.

    Their sessions would then be unreachable in Redis.
    """
    is_routed = draining.profile.pins_visitors and draining in future.in_use(draining.server)
    ids = (active.id, *active.families)
    return is_routed and any(each.startswith(draining.families) for each in ids)


def _cost(future: Projection, old: Slot, new: Slot) -> float:
    """Return the cost of restarting `old` as `new`, in lost sessions.

    A restart that preserves all sessions costs 0. Any other restart costs the expected loss plus 1.
    The extra 1 keeps the cost above 0 for a slot that has no sessions now, because a visitor may
    still log in before the restart.

    An evicted slot's unsaveable sessions end in any case, so they cost nothing.
    """
    is_saved = old.profile.saves_sessions and old.sessions.unsaveable is not None
    survives = future.survives_restart(old) or (is_saved and future.goal.evicts(old))
    is_harmless = old.profile == new.profile and survives
    if is_harmless or old not in future.in_use(old.server):
        return 0
    # A move into Redis during the restart counts as a loss, so that a second JVM is preferred.
    in_memory = future.loss_in_restart(old, replace(new, takes_saved=False))
    loss = future.site.sessions_in_redis if old.profile.in_redis else in_memory
    return float("inf") if loss is None else loss + 1


def updated(future: Projection, slot: Slot) -> Slot:
    """Return a slot as it would be if it were active with the desired revision."""
    revision, profile = future.goal.revisions[slot.server]
    other = future.other(slot)
    free = [port for port in future.goal.ports if port != other.port] or [slot.port]
    port = slot.port if slot.port in free else free[0]
    new = replace(slot, state="active", revision=revision, profile=profile, port=port, until=0)
    if future.runs_as(new := replace(new.running(), is_bypassed=False, ends_unmovable=False)):
        return new
    # If app1 returns to Redis while app2 is still `sticky`, app1 must keep its prefixes. Otherwise
    # app1 could create the session "9...". nginx would send that visitor to app2, which doesn't
    # read from Redis.
    has_other_owner = any(each.prefixes and each.key != slot.key for each in future.in_memory())
    keeps_prefixes = has_other_owner if profile.in_redis else profile == slot.profile
    # Assume that the new JVM can move sessions. Its abilities are unknown until it starts.
    of_memory = Abilities(can_share=True, can_give=True, can_import=True)
    of_redis = Abilities(can_take=profile.in_redis)
    new = replace(
        new,
        abilities=of_memory if profile.saves_sessions else of_redis,
        sessions=replace(slot.sessions, reason_to_stay="", with_tokens=0, are_on_disk=False),
        prefixes=slot.prefixes if keeps_prefixes else "",
        is_vacant=False,
        unwatched_since=0,
    )
    is_id_usable = len(slot.id) == ID_LENGTH and slot.id not in future.ids_to_replace
    if profile == slot.profile and is_id_usable:
        return new
    return replace(
        new,
        # With a new ID, the cookies of the slot's earlier sessions no longer route to it.
        id=_new_id(future, new, other),
        families=_families_in_redis(slot, other) if profile.in_redis and has_other_owner else (),
        sessions=replace(new.sessions, count=0, unsaveable=0, unchecked=0),
        redis_fitness=replace(slot.redis_fitness, fault="", obstacle="", kilobytes=0),
    )


def _families_in_redis(slot: Slot, other: Slot) -> tuple[str, ...]:
    """Return the families for a slot that starts to use Redis while a `sticky` slot owns prefixes.

    1. app1's slot has the ID 3fa85f6457, and creates the session "9C41.3fa85f6457" in memory.
    2. The session moves into Redis. The slot's ID changes, but the session's ID stays the same.
    3. The slot has the family "3fa85f", so nginx still sends the session's requests to app1.

    The owner of the prefix "9" would otherwise get these requests, and fail to find the session.
    """
    inherited = other.families if other.profile.in_redis else ()
    return families_of([slot.id, *slot.families, *inherited])


def _new_id(future: Projection, slot: Slot, other: Slot) -> str:
    seed = f"{future.goal.lock_id} {future.site.now} {slot} {slot.id}"
    identity = sha256(seed.encode()).hexdigest()[:ID_LENGTH]
    if not (slot.profile.pins_visitors and other.profile.pins_visitors):
        return identity
    # Cookies still name the family's earlier IDs, and four random digits could repeat one. The
    # clock's last digits repeat only after 18 hours.
    times = (f"{future.site.now + later:08x}" for later in (0, 1))
    family = (other.id + identity)[:FAMILY_LENGTH]
    ids = (family + each[FAMILY_LENGTH - ID_LENGTH :] for each in times)
    return next(each for each in ids if each != other.id)


def method_of(future: Projection, new: Slot) -> Method:
    if not future.active(new.server):
        return Method.FIRST
    if future.runs_as(new):
        return Method.RUNNING
    return Method.IN_PLACE if future.slots[new.key].state == "active" else Method.BLUE_GREEN


def batches(future: Projection, targets: list[Slot]) -> Iterator[list[Slot]]:
    """Yield the targets in batches. Slots that aren't in rotation come first, all at once."""

    def serves(slot: Slot) -> bool:
        return future.slots[slot.key] in future.serving()

    if targets and (future.goal.migrates or not future.active()):
        # Start one server first, so that only one JVM migrates or initialises the database.
        targets.sort(key=serves)
        yield [targets.pop(0)]
    waiting = list(filter(serves, targets))
    if out_of_rotation := [slot for slot in targets if slot not in waiting]:
        yield out_of_rotation
    while waiting:
        size = max(1, min(future.goal.batch, len(future.serving()) - future.goal.keep))
        yield waiting[:size]
        del waiting[:size]
