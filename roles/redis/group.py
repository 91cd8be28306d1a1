"""The Redis hosts of a site, and the app servers that use them."""

from dataclasses import dataclass

from roles.engine.member import Member
from roles.redis.settings import RedisSettings


@dataclass(frozen=True)
class RedisGroup:
    """A site's Redis settings, Redis hosts (`every`) and app servers (`every_client`).

    `without` names the hosts that the current command skips. `members` and `clients` are the
    remaining Redis hosts and app servers.
    """

    settings: RedisSettings
    every: tuple[Member, ...]
    every_client: tuple[Member, ...]
    without: frozenset[str] = frozenset()

    @property
    def members(self) -> tuple[Member, ...]:
        return tuple(each for each in self.every if each.name not in self.without)

    @property
    def clients(self) -> tuple[Member, ...]:
        return tuple(each for each in self.every_client if each.name not in self.without)

    @property
    def replicates(self) -> bool:
        """Return whether there are several Redis hosts, managed by Sentinel."""
        return self.settings.uses_redis and len(self.every) > 1

    @property
    def majority(self) -> int:
        return len(self.every) // 2 + 1

    def deploys(self, member: Member) -> bool:
        return member in self.members and self.settings.uses_redis
