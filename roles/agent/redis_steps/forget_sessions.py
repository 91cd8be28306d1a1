"""Ends the sessions of the kit's test visitors."""

from typing import NamedTuple

from roles.agent.machine.machine import Machine
from roles.agent.redis.client import Redis, RejectedError
from roles.agent.redis.layout import RedisLayout
from roles.agent.redis.sessions import expires_key
from roles.agent.redis.targets import RedisTarget, redis_of

ANSWER_SECONDS = 10


class SessionKeys(NamedTuple):
    """The keys, separated by spaces, and the time that the app gets to clean up its index."""

    keys: str
    index_seconds: int


class Forgotten(NamedTuple):
    """The keys that existed."""

    keys: tuple[str, ...]


def main(
    machine: Machine, layout: RedisLayout, target: RedisTarget, sessions: SessionKeys
) -> Forgotten:
    redis = redis_of(machine, layout, target, ANSWER_SECONDS)
    ended = [key for key in sessions.keys.split() if _end(redis, key, sessions.index_seconds)]
    return Forgotten(tuple(ended))


def _end(redis: Redis, key: str, index_seconds: int) -> bool:
    """Return whether the session existed. Redis rejects the commands on a replica."""
    try:
        # The indexed repository reacts to this deletion: it reads the session's user, and removes
        # the session from its index. So the session must live a little longer.
        if redis.ask("DEL", expires_key(key)):
            return bool(redis.ask("EXPIRE", key, index_seconds))
        return bool(redis.ask("DEL", key))
    except RejectedError:
        return False
