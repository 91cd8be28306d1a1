"""Deletes test sessions and the app's caches from Redis, and finds out why Redis denied access."""

import json
import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any

from pyinfra import logger

from roles.engine.member import Member
from roles.engine.scripts import ScriptResult
from roles.engine.steps.changes import change
from roles.redis.access import external_login, redis_access
from roles.site import NAMESPACE_PATTERN
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.cluster.redis_sessions import hosts_of_store, slot_with_redis_sessions
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.sessions import ENDED_SESSION_TTL_SECONDS

FORGET_TIMEOUT = 10
CLEAR_TIMEOUT = 60
ASK_TIMEOUT = 10
# How many of the newest entries to read from Redis's ACL log, which keeps 128. The kit only looks
# for denials that its test requests have just caused.
ACL_LOG_ENTRIES = 32
SESSIONS = ":sessions:"


@dataclass(frozen=True)
class SessionDeletionResult:
    """The session keys that were deleted; `trouble` has the error if Redis couldn't be queried."""

    keys: frozenset[str] = frozenset()
    trouble: str | None = None


def _as_app(run: Run, script: str, inputs: Mapping[str, str], seconds: int) -> ScriptResult:
    """Run a script that logs in to the Redis primary with the app's Redis credentials.

    If the script fails, the result has a single line with the error message.
    """
    access = redis_access(run.cluster.with_redis.redis_group)
    login = {
        "redis_password": run.decision.redis_password() or "",
        "client": " ".join(access.client),
        "leading": access.leading,
    }
    return _on_host(run, access.member, script, {**login, **inputs}, seconds)


def _on_host(
    run: Run, member: Member, script: str, inputs: Mapping[str, str], seconds: int
) -> ScriptResult:
    variables = {**inputs, "busy_timeout": str(seconds)}
    result = change(run, run.host(member), script, variables, timeout=2 * seconds)
    if result.succeeded:
        return result
    error = " / ".join(result.lines[-1:]) or "no output"
    return ScriptResult(False, [f"can't query Redis from {member.name} ({error})"])


def forget(run: Run, keys: Collection[str]) -> SessionDeletionResult:
    """Delete sessions from the app's Redis. If the app has no Redis, no host is contacted."""
    if not keys:
        return SessionDeletionResult()
    # Remember these test sessions, so that the kit doesn't count them as real visitors later. Their
    # keys can outlive this call, because the deletion may fail. Also, with Spring Session's indexed
    # repository, the script only sets the keys to expire in ENDED_SESSION_TTL_SECONDS.
    run.test_sessions.update(keys)
    by_id = {key.rpartition(":")[2]: key for key in keys}
    in_redis = run.decision.profile.in_redis
    is_configured = in_redis and run.settings.uses_redis
    results = [] if is_configured else _forget_in_store_of_slots(run, by_id)
    if in_redis and not results:
        results = [_as_app(run, "redis_forget", _deletion_variables(keys), FORGET_TIMEOUT)]
    if results and not any(result.succeeded for result in results):
        return SessionDeletionResult(trouble=results[0].lines[0])
    deleted = {line.rpartition(":")[2] for result in results for line in result.lines}
    return SessionDeletionResult(frozenset(by_id[session] for session in deleted & by_id.keys()))


def _deletion_variables(keys: Iterable[str]) -> dict[str, str]:
    return {"keys": " ".join(sorted(keys)), "index_seconds": str(ENDED_SESSION_TTL_SECONDS)}


def _forget_in_store_of_slots(run: Run, sessions: Collection[str]) -> list[ScriptResult]:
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
        keys = _deletion_variables(f"{store.namespace}{SESSIONS}{session}" for session in sessions)
        if hosts := hosts_of_store(run.cluster, facts, store):
            variables = {**keys, "port": str(facts(hosts[0]).redis_listens)}
            return [
                _on_host(run, each, "redis_forget_here", variables, FORGET_TIMEOUT)
                for each in hosts
            ]
        login = external_login(store, f"{run.paths.configuration}/{slot.name}.env")
        return [_on_host(run, server, "redis_forget_external", keys | login, FORGET_TIMEOUT)]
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
    variables = {"caches": " ".join(caches), "others": " ".join(others)}
    result = _as_app(run, "redis_caches", variables, CLEAR_TIMEOUT)
    which = f"the caches in Redis ({', '.join(caches)})"
    if not result.succeeded:
        return [
            f"Could not empty {which}: {result.lines[0]}. If the app can't read what another "
            "release has cached, delete those keys."
        ]
    deleted = sum(int(line) for line in result.lines if line.isdigit())
    return [f"Emptied {which}, as another release may have filled them."] if deleted else []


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
    variables = {"port": str(settings.redis_port), "most": str(ACL_LOG_ENTRIES)}
    # Query every Redis host, because any of them may have been the primary at the time of the
    # denial.
    results = [
        run.ask(member, "redis_refusals", variables, ASK_TIMEOUT) for member in cluster.redis
    ]
    found = [
        namespace
        for result in results
        if result.succeeded
        for namespace in _denied_namespaces(result.lines, settings.app_name, seconds)
    ]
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


def _denied_namespaces(lines: list[str], user: str, seconds: float) -> list[str]:
    try:
        refusals: list[dict[str, Any]] = json.loads("\n".join(lines))
    except ValueError:
        return []
    return [
        # Split at the last ":sessions:", because a namespace may itself end in ":sessions".
        str(each["object"]).rpartition(SESSIONS)[0]
        for each in refusals
        if (each["username"], each["reason"]) == (user, "key")
        and float(each["age-seconds"]) <= seconds
        and SESSIONS in str(each["object"])
    ]
