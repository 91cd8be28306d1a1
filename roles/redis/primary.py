"""Finds the primary Redis, and the order in which the Redis hosts are changed.

If the hosts' Redis versions differ, the primary must run the oldest version. During a full resync,
a replica first deletes its own data, and then loads the primary's dump. A dump from a newer version
fails to load, which leaves the replica empty.
"""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.redis.facts import RedisFacts
from roles.redis.paths import RedisPaths

Version = tuple[int, ...]
# The Redis version that each distribution ships, assumed for hosts that have no Redis yet. On other
# distributions, the version is unknown until Redis is installed.
DEFAULT_REDIS: Mapping[tuple[str, str], Version] = {
    ("debian", "12"): (7, 0),
    ("debian", "13"): (8, 0),
    ("ubuntu", "24.04"): (7, 0),
}
# Values of replica-priority, for hosts with the oldest Redis version and with a newer version.
# Sentinel prefers the replica with the lower value.
PRIORITY, PRIORITY_OF_NEWER = 100, 110
RETIRE = "`session-cluster retire HOST --data app_name=NAME`"


def redis_version(facts: RedisFacts) -> Version | None:
    """Return the major and minor version of a host's Redis; None if unknown."""
    if facts.redis_version:
        return tuple(int(part) for part in facts.redis_version.split(".")[:2])
    return DEFAULT_REDIS.get((facts.system, facts.system_version))


def _text(version: Version) -> str:
    return ".".join(map(str, version))


def replication_error(facts: RedisFacts, primary: str, primaries: RedisFacts) -> str | None:
    """Return an error if a host's Redis is too old to replicate from the primary.

    `facts`: the facts of the host to check.
    `primary`: the name of the primary host.
    `primaries`: the facts of that same primary host.
    """
    own, its = redis_version(facts), redis_version(primaries)
    if own is None or its is None or own >= its:
        return None
    return (
        f"its Redis is {_text(own)}, but the primary {primary} has {_text(its)}: it can't "
        "replicate from a newer version, and would lose its data. Upgrade its system first. Until "
        "then, you can deploy with --data without=HOST if most Redis hosts have the newer version. "
        "If you replace hosts one by one, keep an old one as the primary until the end."
    )


def departed_primary(all_facts: Collection[RedisFacts], addresses: Collection[str]) -> str | None:
    """Return an error if new hosts would join a cluster whose primary has left the inventory."""
    replicas = filter(None, (facts.redis_replication for facts in all_facts))
    gone = {
        each.primary_address for each in replicas if each.link_is_up and each.primary_address
    } - {*addresses}
    if not gone or all(facts.redis for facts in all_facts):
        return None
    return (
        f"the Redis primary {min(gone)} is no longer in the inventory, so new hosts can't follow "
        "it. Replace the replicas first. For the primary, run `systemctl disable --now "
        f"{RedisPaths.redis_server}` there, which makes another host the primary, and then deploy: "
        "docs/hosts.md."
    )


def failover_priority(facts: RedisFacts, others: Mapping[str, RedisFacts]) -> int:
    """Return a host's replica-priority, which makes Sentinel prefer the oldest Redis version."""
    own = redis_version(facts)
    versions = [version for other in others.values() if (version := redis_version(other))]
    return PRIORITY_OF_NEWER if own and versions and own > min(versions) else PRIORITY


def mixed_version_messages(all_facts: Mapping[str, RedisFacts]) -> list[str]:
    """Return a message if the hosts' Redis versions differ, naming the hosts to replace last."""
    found = {name: version for name, each in all_facts.items() if (version := redis_version(each))}
    old = [name for name, version in found.items() if version == min(found.values())]
    if len(old) == len(found):
        return []
    return [
        f"Redis {_text(min(found.values()))} on {' and '.join(old)} is older than on the "
        "others and can't replicate from them, so an old one stays the primary: replace it last."
    ]


@dataclass(frozen=True, kw_only=True)
class RedisState:
    """The facts about a Redis host that determine the primary and the order of changes.

    `is_primary` is whether the host's Redis reports itself as a primary. The value is None if the
    kit hasn't set up Redis on the host, or if Redis doesn't respond. `sentinel_primary` is the
    primary's address according to the host's Sentinel. `keys` is the number of sessions.
    `has_password` is whether the host already has the app's Redis password.
    """

    name: str
    address: str
    is_primary: bool | None
    sentinel_primary: str | None = None
    keys: int = 0
    has_password: bool = True
    version: Version = ()


def redis_state(member: Member, facts: RedisFacts) -> RedisState:
    found = facts.redis_replication if facts.redis else None
    return RedisState(
        name=member.name,
        address=member.address,
        is_primary=found.is_primary if found else None,
        sentinel_primary=facts.sentinel_primary,
        keys=facts.sessions_in_redis or 0,
        has_password=facts.redis_secrets is not None,
        version=redis_version(facts) or (),
    )


def find_primary(states: Sequence[RedisState], apps_at: Collection[str], majority: int) -> str:
    """Return the name of the primary, or of the host that should become the primary.

    `apps_at` are the Redis addresses to which running app servers connect directly, without
    Sentinel. `majority` is how many Sentinels have to agree. Raises RefusedError if the hosts don't
    form one cluster.
    """
    names = {state.address: state.name for state in states}
    votes = [state.sentinel_primary for state in states if state.sentinel_primary in names]
    elected = {names[vote] for vote in votes if vote and votes.count(vote) >= majority}
    used = {names[address] for address in apps_at if address in names}
    primaries = [state for state in states if state.is_primary]
    if used and len(states) > 1 and elected and not elected & used:
        others = (state for state in states if state.sentinel_primary and state.name not in used)
        stray = " and ".join(state.name for state in others)
        raise RefusedError(
            f"The app servers keep their sessions on {' and '.join(sorted(used))}, but the "
            f"Sentinels of {stray} have another primary, {' and '.join(sorted(elected))}, from an "
            f"earlier cluster: run {RETIRE} for {stray} first."
        )
    for found in (used, elected):
        if len(found) == 1:
            primary = found.pop()
            _refuse_other_sessions(primaries, primary)
            return primary
    if len(primaries) > 1:
        with_keys = [state for state in primaries if state.keys]
        if len(with_keys) > 1:
            raise RefusedError(
                f"{' and '.join(state.name for state in with_keys)} each have their own sessions, "
                "and no majority of Sentinels agrees on a primary: wait until they agree, or run "
                f"{RETIRE} for all but one of these hosts first, which ends their sessions. Keep "
                "the host that the app is connected to."
            )
        primaries = with_keys or primaries
    return min(primaries or states, key=lambda state: state.version).name


def _refuse_other_sessions(primaries: Sequence[RedisState], primary: str) -> None:
    for state in primaries:
        if state.name != primary and state.keys and state.sentinel_primary is None:
            raise RefusedError(
                f"{state.name} has its own Redis with {state.keys} sessions, which would be lost "
                f"when it becomes a replica of {primary}: run {RETIRE} for it "
                "first, or use another host."
            )


def redis_order(states: Sequence[RedisState], primary: str) -> list[str]:
    """Return the names of the Redis hosts in the order in which they are configured.

    The usual order is the existing replicas, the primary, and then the new hosts. New hosts come
    after the primary because they need a configured primary to replicate from.

    If there are new hosts, the primary is listed again at the end. The primary's
    min-replicas-to-write can be raised only once the new replicas are connected.

    The primary moves to the front if it doesn't have the app's Redis password yet. The password is
    generated on the primary, and is then copied to the other hosts.
    """
    replicas = [
        state.name for state in states if state.is_primary is False and state.name != primary
    ]
    new = [state.name for state in states if state.name not in (*replicas, primary)]
    again = [primary] if new else []
    if not all(state.has_password for state in states if state.name == primary):
        return [primary, *replicas, *new, *again]
    return [*replicas, primary, *new, *again]
