"""Counts the sessions that have ended during a run, from the hosts' facts before and after it.

A number needs evidence from every place that held sessions. Each function yields a place's losses,
and an `Unknown` wherever the evidence is missing.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from roles.agent.slots.accounts import DOWN, Account
from roles.agent.slots.facts import SlotFacts
from roles.app.facts import AppFacts
from roles.engine.errors import UnreadableError
from roles.engine.member import Member
from roles.lb.backends import Backend
from roles.profile import Profile
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.run.record import Unknown
from session_cluster.shared.run.redis_history import ObservedRedis

Readings = Mapping[Member, HostFacts | UnreadableError]


Loss = int | Unknown


@dataclass(frozen=True)
class Jvm:
    """A JVM that has served visitors during the run."""

    name: str
    slot: str
    profile: Profile


def _new_accounts(before: AppFacts, after: AppFacts) -> list[Account]:
    last = max((each.number for each in before.accounts), default=0)
    # The host may have ended a JVM between the first readings of its slot and of the accounts.
    seen = {slot.jvm for slot in before.slots if not slot.jvm.endswith(DOWN)}
    return [each for each in after.accounts if each.number > last or seen.intersection(each.ended)]


def crashed_jvms(before: AppFacts, after: AppFacts) -> list[Jvm]:
    """Return a server's JVMs that neither still run, nor have left an account."""
    accounts = _new_accounts(before, after)
    jvms = [Jvm(slot.jvm, slot.name, slot.profile) for slot in before.slots]
    jvms += [Jvm(each.successor, each.slot, each.profile) for each in accounts]
    explained = {slot.jvm for slot in after.slots}.union(*(each.ended for each in accounts))
    return [jvm for jvm in jvms if jvm.name and jvm.name not in explained]


def losses_in_jvms(
    server: str,
    before: AppFacts,
    after: AppFacts,
    is_swapping: bool,
    excused: Collection[str] = (),
) -> Iterator[Loss]:
    """`is_swapping` means that both profiles were in use somewhere on the site.

    A JVM that uses Redis then matters too. While it is down, nginx may send its visitors to a JVM
    that doesn't know their sessions, and replaces their cookies.
    """
    harmless = {slot.jvm for slot in before.slots if _has_nothing_to_lose(slot)}
    for jvm in crashed_jvms(before, after):
        if jvm.profile.saves_sessions or is_swapping:
            event = "was down" if jvm.name.endswith(DOWN) else "has crashed"
            crashed = f"the JVM of {server} ({jvm.slot}) {event}"
            reason = crashed if before.boot == after.boot else f"{server} has rebooted"
            yield Unknown(reason, is_accident=jvm.name not in harmless)
    for slot in before.slots:
        if is_swapping and slot.profile.in_redis and not (slot.listens or slot.is_suspended):
            yield Unknown(f"the JVM of {server} ({slot.name}) was down")
        if slot.has_sessions_to_resume and after.slot("active").name != slot.name:
            yield Unknown(f"{server} ({slot.name}) has not loaded its saved sessions")
    for each in _new_accounts(before, after):
        if (key := f"{server} ({each.slot})") not in excused:
            yield Unknown(f"{key} could not count its sessions") if each.lost is None else each.lost
    for slot in after.slots:
        if slot.is_suspended and slot.state != "empty" and _may_have_saved(slot, after):
            # The host itself restarts a draining slot when `linger` ends.
            reason = f"{server} ({slot.name}) has not finished its restart"
            yield Unknown(reason, is_accident=slot.state == "active")


def _has_nothing_to_lose(slot: SlotFacts) -> bool:
    """Return whether a JVM isn't serving, as in a crash loop, or stores its sessions elsewhere."""
    is_serving = slot.listens or slot.sessions or slot.has_sessions_to_load
    return slot.stores_outside or not is_serving


def uses_both_profiles(servers: Iterable[tuple[AppFacts, AppFacts]]) -> bool:
    profiles = set[Profile]()
    for before, after in servers:
        profiles.update(slot.profile for slot in (*before.slots, *after.slots))
        profiles.update(each.profile for each in _new_accounts(before, after))
    return {Profile.STICKY, Profile.CLUSTERED} <= profiles


def _may_have_saved(slot: SlotFacts, facts: AppFacts) -> bool:
    """Return whether a restarting slot's sessions may be in a file. `prefixes` show an export."""
    return slot.profile.saves_sessions or bool(slot.prefixes and facts.slot("active") == slot)


def _is_routed(server: Member, slot: SlotFacts, backends: Iterable[Backend]) -> bool:
    address = f"{server.url_address}:{slot.port}"
    return any((each.id, each.address) == (slot.id, address) for each in backends)


def losses_in_routes(
    lb: str,
    routes: tuple[Iterable[Backend], Iterable[Backend]],
    server: Member,
    facts: tuple[AppFacts, AppFacts],
    excused: Collection[str],
) -> Iterator[Loss]:
    """Check that nginx still reaches a server's in-memory sessions. Pairs are (before, after)."""
    (old_routes, new_routes), (before, after) = routes, facts
    for old, new in zip(before.slots, after.slots, strict=True):
        has_only_copy = new.profile.saves_sessions and not new.is_shared and new.sessions != 0
        is_cut_off = _is_routed(server, old, old_routes) and not _is_routed(server, new, new_routes)
        if has_only_copy and is_cut_off and not new.is_suspended:
            key = f"{server.name} ({new.name})"
            yield Unknown(f"nginx on {lb} has no route to {key}", is_accident=key not in excused)


def losses_in_redis(observed: Iterable[ObservedRedis], after: Iterable[AppFacts]) -> Iterator[Loss]:
    stores = {slot.session_store for facts in after for slot in facts.slots if slot.session_store}
    unobserved = set(stores)
    for redis in observed:
        used = set(filter(redis.holds, stores))
        unobserved -= used
        for doubt in redis.doubts(is_in_use=bool(used)):
            yield Unknown(doubt, is_accident=doubt in redis.accidents)
    if unobserved:
        yield Unknown("the run has not observed Redis")


def readable(
    members: Iterable[Member], before: Readings, after: Readings
) -> dict[Member, tuple[HostFacts, HostFacts]]:
    """Return the facts (before, after) of the hosts that were read both times."""
    pairs = ((member, before[member], after[member]) for member in members)
    return {
        member: (first, last)
        for member, first, last in pairs
        if isinstance(first, HostFacts) and isinstance(last, HostFacts)
    }


def losses_on_hosts(
    servers: Sequence[Member],
    lbs: Sequence[Member],
    before: Readings,
    after: Readings,
    observed: Iterable[ObservedRedis],
    excused: Collection[str] = (),
) -> Iterator[Loss]:
    """Leave out what the run itself has done to the slots with the keys in `excused`."""
    of_servers, of_lbs = readable(servers, before, after), readable(lbs, before, after)
    for member in (*servers, *lbs):
        if member not in of_servers | of_lbs:
            yield Unknown(f"{member.name} could not be read", is_accident=True)
    is_swapping = uses_both_profiles(of_servers.values())
    for server, facts in of_servers.items():
        yield from losses_in_jvms(server.name, *facts, is_swapping, excused)
        for lb, (first, last) in of_lbs.items():
            routes = first.backends, last.backends
            yield from losses_in_routes(lb.name, routes, server, facts, excused)
    yield from losses_in_redis(observed, (last for _, last in of_servers.values()))
