"""Finds code in an app that would fail with the kit's Redis, and the lines to change."""

import json
from collections.abc import Iterator
from dataclasses import dataclass

from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.dependencies import has_library
from session_cluster.shared.cluster.settings import Settings

# Spring Boot prefers these providers of caches to Redis.
BEFORE_REDIS = ("ehcache-", "jcache-", "hazelcast-spring", "infinispan-spring")


@dataclass(frozen=True)
class Change:
    """A problem, and the lines that solve it."""

    problem: str
    fix: str

    def __str__(self) -> str:
        return f"{self.problem} {self.fix}"


def factory_changes(artifact: Artifact, settings: Settings) -> Iterator[Change]:
    """Yield the classes that connect to Redis without the app's user name."""
    if artifact.redis_code.sets_user or (settings.redis_address and not settings.redis_user):
        return
    for name in artifact.redis_code.factories:
        yield Change(
            f"{name} creates its own Redis connection factory without a user name, so Redis "
            "would refuse its login.",
            "Delete that @Bean method: Spring Boot then creates one with the kit's login, "
            'time-outs, TLS and Sentinels. Or add the parameters @Value("${spring.data.redis.'
            'username}") String username and @Value("${spring.data.redis.password}") String '
            "password, and call setUsername(username) and setPassword(password) on its "
            "RedisStandaloneConfiguration.",
        )


def cache_changes(artifact: Artifact, settings: Settings) -> Iterator[Change]:
    """Yield the caches that the Redis starter moves to keys which the app may not use."""
    code, configuration = artifact.redis_code, Configuration(artifact, settings, {})
    kind = "redis" if code.has_cache_manager else configuration.value("spring.cache.type").lower()
    in_redis = kind == "redis" or not (kind or has_library(artifact, *BEFORE_REDIS))
    start = "" if code.has_cache_manager else configuration.value("spring.cache.redis.key-prefix")
    allowed = tuple(settings.redis_key_prefixes)
    denied = {
        name: prefix
        for name in sorted(code.caches)
        if not (prefix := f"{start}{name}::").startswith(allowed)
    }
    if not denied or not in_redis or settings.redis_address:
        return
    prefixes = json.dumps([*allowed, *denied.values()])
    fix = f"Set redis_key_prefixes = {prefixes}; the cached values must be serializable."
    if not kind:
        provider = "caffeine" if has_library(artifact, "caffeine-") else "simple"
        fix += (
            f' Or keep them in memory: add "spring.cache.type": "{provider}" to spring_properties.'
        )
    yield Change(
        f"With the Redis starter, the app's caches ({', '.join(denied)}) are in Redis, which would "
        "deny access to them (NOPERM).",
        fix,
    )


def redis_warnings(artifact: Artifact, settings: Settings) -> list[str]:
    if not settings.uses_redis:
        return []
    return [*map(str, (*factory_changes(artifact, settings), *cache_changes(artifact, settings)))]
