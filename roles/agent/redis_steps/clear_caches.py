"""Deletes the app's cache entries."""

from typing import NamedTuple

from roles.agent.machine.errors import FailedError
from roles.agent.machine.machine import Machine
from roles.agent.redis.client import RejectedError
from roles.agent.redis.layout import RedisLayout
from roles.agent.redis.targets import RedisTarget, redis_of

ANSWER_SECONDS = 30


class Caches(NamedTuple):
    """The key prefixes to delete, such as "cache:", and exceptions, such as "cache:locks:"."""

    caches: str
    others: str


class Cleared(NamedTuple):
    """The number of deleted entries."""

    entries: int


def main(machine: Machine, layout: RedisLayout, target: RedisTarget, prefixes: Caches) -> Cleared:
    caches, others = (tuple(each.split()) for each in prefixes)
    redis, deleted = redis_of(machine, layout, target, ANSWER_SECONDS), 0
    try:
        # Spring's cache entries are strings. A hash under such a prefix may be a lock.
        for keys in redis.scan("*", "TYPE", "string"):
            entries = [key for key in keys if key.startswith(caches) and not key.startswith(others)]
            deleted += redis.ask("UNLINK", *entries) if entries else 0
    except RejectedError as error:
        raise FailedError(f"Redis answered: {error}") from None
    return Cleared(deleted)
