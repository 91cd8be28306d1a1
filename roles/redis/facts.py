"""Facts about Redis on a host."""

from dataclasses import dataclass

from roles.agent.redis.facts import InstalledRedis
from roles.engine.facts import all_of, text
from roles.system.facts import SystemFacts


@dataclass(frozen=True, kw_only=True)
class RedisFacts(InstalledRedis, SystemFacts):
    """The agent's reply about a host's Redis, and the facts about an app server's way to Redis."""

    # The IP addresses of the setting redis_address, as an app server resolves it. They are read
    # only if the app connects without TLS.
    external_redis_addresses: tuple[str, ...] = all_of("external_redis_address")
    # The checksum of the files of the "follower" service, which runs on app servers. After a
    # failover, that service closes the app's connections to the former primary.
    follower: str | None = text()
