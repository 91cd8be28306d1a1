"""Deletes test sessions and the app's caches from Redis, and finds out why Redis denied access."""

import re
from collections.abc import Collection, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from math import ceil

from pyinfra import logger

from roles.agent.decoding import Reply
from roles.agent.queries import redis_denials
from roles.agent.redis.sessions import SESSIONS
from roles.agent.redis.targets import RedisTarget
from roles.agent.redis_steps import clear_caches as clearing
from roles.agent.redis_steps import forget_sessions
from roles.agent.redis_steps.forget_sessions import Forgotten
from roles.engine.agent import AgentCall, call_of
from roles.engine.member import Member
from roles.engine.replies import NoReply, reply_in
from roles.engine.steps.changes import change
from roles.redis.access import app_target, redis_access, slot_target
from roles.site import NAMESPACE_PATTERN
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.cluster.redis_sessions import hosts_of_store, slot_with_redis_sessions
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.sessions import ENDED_SESSION_TTL_SECONDS

FORGET_TIMEOUT = 10
CLEAR_TIMEOUT = 60
ASK_TIMEOUT = 10


@dataclass(frozen=True)
class SessionDeletionResult:
    """The session keys that were deleted; `trouble` has the error if Redis couldn't be queried."""

    keys: frozenset[str] = frozenset()
    trouble: str | None = None


def _as_app(run: Run) -> tuple[Member, RedisTarget]:
    """Return a host that reaches the Redis primary, and the app's login."""
    group = run.cluster.with_redis.redis_group
    return redis_access(group).member, app_target(group, run.decision.redis_password() or "")


def _change(
    run: Run, member: Member, call: AgentCall, kind: type[Reply], seconds: int
) -> Reply | NoReply:
    variables = {**call.variables, "busy_timeout": str(seconds)}
    reply = reply_in(kind, change(run, run.host(member), call.script, variables, 2 * seconds))
    if isinstance(reply, NoReply):
        return NoReply(f"can't query Redis from {member.name} ({reply.reason})")
    return reply


def forget(run: Run, keys: Collection[str]) -> SessionDeletionResult:
    """Delete sessions from the app's Redis. If the app has no Redis, no host is contacted."""
    if not keys:
        return SessionDeletionResult()
    # Remember these test sessions, so that the kit doesn't count them as real visitors later. Their
    # keys can outlive this call, because the deletion may fail. Also, with Spring Session's indexed
    # repository, the agent only sets the keys to expire in ENDED_SESSION_TTL_SECONDS.
    run.test_sessions.update(keys)
    by_id = {key.rpartition(":")[2]: key for key in keys}
    in_redis = run.decision.profile.in_redis
    is_configured = in_redis and run.settings.uses_redis
    results = [] if is_configured else _forget_in_store_of_slots(run, by_id)
    if in_redis and not results:
        results = [_forget_on(run, *_as_app(run), keys)]
    replies = [each for each in results if isinstance(each, Forgotten)]
    if not replies:
        return SessionDeletionResult(
            trouble=next((e.reason for e in results if isinstance(e, NoReply)), None)
        )
    deleted = {key.rpartition(":")[2] for reply in replies for key in reply.keys}
    return SessionDeletionResult(frozenset(by_id[session] for session in deleted))


def _forget_on(
    run: Run, member: Member, target: RedisTarget, keys: Iterable[str]
) -> Forgotten | NoReply:
    sessions = forget_sessions.SessionKeys(" ".join(sorted(keys)), ENDED_SESSION_TTL_SECONDS)
    call = call_of(forget_sessions.main, run.paths.redis_layout, target, sessions)
    return _change(run, member, call, Forgotten, FORGET_TIMEOUT)


def _forget_in_store_of_slots(run: Run, sessions: Collection[str]) -> list[Forgotten | NoReply]:
    """Delete sessions from the Redis that the slots (the app's JVM instances) actually use.

    After a switch to in-memory sessions, the kit's settings may no longer name a Redis. A draining
    slot may still use Redis, though. So the address comes from the slot's installed configuration.
    """

    def facts(member: Member) -> HostFacts:
        return run.first_facts.get(member, HostFacts())

    for server in run.cluster.app:
        slot = slot_with_redis_sessions(facts(server))
        if not slot or not (store := slot.session_store):
            continue
        keys = [f"{store.namespace}{SESSIONS}{session}" for session in sessions]
        if hosts := hosts_of_store(run.cluster, facts, store):
            return [_forget_on(run, each, RedisTarget(), keys) for each in hosts]
        target = slot_target(store, f"{run.paths.configuration}/{slot.name}.env")
        return [_forget_on(run, server, target, keys)]
    return []


def clear_caches(run: Run) -> list[str]:
    """Delete the app's cache entries, and return messages for the user.

    The entries may contain objects that another release has serialized, and that this release can't
    deserialize.
    """
    settings = run.settings
    if not (caches := run.cache_prefixes()):
        return []
    # Don't delete other data whose prefix begins with a cache's prefix. For example, clearing
    # "cache:" must keep "cache:locks:".
    others = [
        prefix
        for prefix in (settings.session_keys, *settings.redis_key_prefixes)
        if prefix not in caches and prefix.startswith(tuple(caches))
    ]
    member, target = _as_app(run)
    prefixes = clearing.Caches(" ".join(caches), " ".join(others))
    call = call_of(clearing.main, run.paths.redis_layout, target, prefixes)
    reply = _change(run, member, call, clearing.Cleared, CLEAR_TIMEOUT)
    which = f"the caches in Redis ({', '.join(caches)})"
    if isinstance(reply, NoReply):
        return [
            f"Could not empty {which}: {reply.reason}. If the app can't read what another "
            "release has cached, delete those keys."
        ]
    return [f"Emptied {which}, as another release may have filled them."] if reply.entries else []


@contextmanager
def fresh_caches(run: Run) -> Iterator[None]:
    """Empty the caches before and after a `with` block that moves visitors off a release.

    The outgoing release still serves requests during the block, and may refill the caches. The
    caches are therefore emptied again afterwards.
    """
    lines = clear_caches(run)
    yield
    for line in dict.fromkeys(lines + clear_caches(run)):
        logger.info(line)


def refused_sessions(run: Run, seconds: float) -> str | None:
    """Return an error message if Redis recently denied the app access to a session namespace.

    Returns None if there was no denial in the last `seconds`, if Redis is external, or if Redis
    can't be queried.
    """
    cluster, settings = run.cluster, run.settings
    if not run.decision.profile.in_redis or not cluster.redis:
        return None
    period = redis_denials.Period(ceil(seconds))
    call = call_of(redis_denials.main, run.paths.redis_layout, run.paths.redis_app, period)
    # Query every Redis host, because any of them may have been the primary at the time of the
    # denial.
    results = (run.ask(member, *call, ASK_TIMEOUT) for member in cluster.redis)
    replies = (reply_in(redis_denials.Denials, result) for result in results)
    found = [name for each in replies if not isinstance(each, NoReply) for name in each.namespaces]
    if not found:
        return None
    return (
        f"Redis denied the app access to sessions under {found[0]}{SESSIONS}, a namespace set by "
        f"its code or JVM options; configured is {settings.session_namespace}{SESSIONS}. Remove "
        f"that setting{_advice_to_accept(run, found[0])}"
    )


def _advice_to_accept(run: Run, namespace: str) -> str:
    """Return advice to set session_namespace to `namespace`; "" if that value would be invalid."""
    if not re.fullmatch(NAMESPACE_PATTERN, namespace):
        return ""
    advice = f", or set session_namespace={namespace}"
    if any(map(slot_with_redis_sessions, run.first_facts.values())):
        return f"{advice}. The current sessions must then drain first: that deploy lists the steps"
    return advice
