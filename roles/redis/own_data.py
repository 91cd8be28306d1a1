"""The data other than sessions that an app keeps in Redis."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Self

from roles.agent.redis.facts import RedisUser

# Among key prefixes, this one stands for the ACL pattern ~*.
EVERY_KEY = ""


@dataclass(frozen=True)
class OwnData:
    """An app's own use of Redis, which needs every key unless `redis_key_prefixes` is set.

    `caches` are the key prefixes of the caches that the JAR names. The kit deletes only those keys,
    because any other key may be a lock or the only copy of its data.
    """

    caches: frozenset[str] = frozenset()

    @property
    def patterns(self) -> list[str]:
        """The key patterns for Redis's ACL file, from which the agent reads the caches.

        "*" comes last, because Redis rejects any pattern after it.
        """
        return [f"{prefix}*" for prefix in (*sorted(self.caches), EVERY_KEY)]

    def caches_under(self, prefixes: Iterable[str]) -> list[str]:
        """Return the caches whose keys begin with one of the prefixes."""
        allowed = tuple(prefixes)
        return sorted(each for each in self.caches if each.startswith(allowed))

    def text(self) -> str:
        """Return the value that a revision's environment records, such as "prices::*,*"."""
        return ",".join(self.patterns)

    @classmethod
    def parse(cls, text: str) -> Self:
        return cls(frozenset(each.removesuffix("*") for each in text.split(",")[:-1]))


def own_data_of(user: RedisUser) -> OwnData | None:
    """Return what an app's user may store besides sessions, if it has every key."""
    if EVERY_KEY not in user.prefixes:
        return None
    return OwnData(frozenset(user.prefixes[1:]) - {EVERY_KEY})


def combined(uses: Iterable[OwnData | None]) -> OwnData | None:
    """Return what several releases need together; None if none of them has its own data."""
    found = [each.caches for each in uses if each]
    return OwnData(frozenset().union(*found)) if found else None
