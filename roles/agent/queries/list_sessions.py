"""Lists the keys of the sessions in Redis."""

from typing import NamedTuple

from roles.agent.machine.machine import Machine
from roles.agent.redis.layout import RedisLayout
from roles.agent.redis.sessions import SESSIONS, session_keys
from roles.agent.redis.targets import RedisTarget, redis_of

ANSWER_SECONDS = 5


class Namespace(NamedTuple):
    """Where Spring Session keeps the app's sessions."""

    namespace: str


class SessionIds(NamedTuple):
    """`ids` is None on a replica, whose keys may be out of date."""

    ids: tuple[str, ...] | None


def main(
    machine: Machine, layout: RedisLayout, target: RedisTarget, place: Namespace
) -> SessionIds:
    redis, prefix = redis_of(machine, layout, target, ANSWER_SECONDS), place.namespace + SESSIONS
    if redis.info("replication").get("role") == "slave":
        return SessionIds(None)
    keys = {key for batch in redis.scan(f"{prefix}*") for key in batch}
    return SessionIds(tuple(key.removeprefix(prefix) for key in session_keys(keys)))
