"""Deletes the test visitors' sessions in Redis, and finds out why Redis denied access to some."""

import json
from collections.abc import Collection
from dataclasses import dataclass
from typing import Any

from roles.engine.steps.changes import change
from roles.redis.access import redis_access
from session_cluster.run.run import Run
from session_cluster.visits.sessions import INDEX_SECONDS

FORGET_TIMEOUT = 10
ASK_TIMEOUT = 10
# Redis's ACL log has 128 entries; those of the test visitors are among the newest.
MOST = 32
SESSIONS = ":sessions:"


@dataclass(frozen=True)
class Forgotten:
    """The keys that existed; `trouble` has the error if Redis couldn't be queried."""

    keys: frozenset[str] = frozenset()
    trouble: str | None = None


def forget(run: Run, keys: Collection[str]) -> Forgotten:
    if not keys or run.decision.profile != "clustered":
        return Forgotten()
    access = redis_access(run.redis.group)
    result = change(
        run,
        run.host(access.member),
        "redis_forget",
        {
            "busy_timeout": str(FORGET_TIMEOUT),
            "redis_password": run.decision.redis_password() or "",
            "client": " ".join(access.client),
            "leading": access.leading,
            "keys": " ".join(sorted(keys)),
            "index_seconds": str(INDEX_SECONDS),
        },
        timeout=2 * FORGET_TIMEOUT,
    )
    if not result.succeeded:
        error = " / ".join(result.lines[-1:]) or "no output"
        return Forgotten(trouble=f"can't query Redis from {access.member.name} ({error})")
    return Forgotten(frozenset(result.lines).intersection(keys))


def refused_sessions(run: Run, seconds: float) -> str | None:
    """Report whether the kit's Redis has just denied the app access to another namespace.

    None if it hasn't, if Redis is external, or if it can't be queried.
    """
    cluster, settings = run.cluster, run.settings
    if run.decision.profile != "clustered" or not cluster.redis:
        return None
    variables = {"port": str(settings.redis_port), "most": str(MOST)}
    # Any of them may have been the primary at that time.
    results = [
        run.ask(member, "redis_refusals", variables, ASK_TIMEOUT) for member in cluster.redis
    ]
    found = [
        namespace
        for result in results
        if result.succeeded
        for namespace in _namespaces(result.lines, settings.app_name, seconds)
    ]
    if not found:
        return None
    return (
        f"Redis denied the app access to sessions under {found[0]}{SESSIONS}, a namespace set by "
        f"its code or JVM options; configured is {settings.session_namespace}{SESSIONS}. Remove "
        f"that setting, or set session_namespace={found[0]}"
    )


def _namespaces(lines: list[str], user: str, seconds: float) -> list[str]:
    try:
        refusals: list[dict[str, Any]] = json.loads("\n".join(lines))
    except ValueError:
        return []
    return [
        str(each["object"]).partition(SESSIONS)[0]
        for each in refusals
        if (each["username"], each["reason"]) == (user, "key")
        and float(each["age-seconds"]) <= seconds
        and SESSIONS in str(each["object"])
    ]
