"""Finds app code that would fail with the kit's Redis, or without any Redis, and suggests fixes."""

import json
from collections.abc import Iterator
from dataclasses import dataclass

from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.dependencies import boot_is_before, has_library
from roles.app.redis_needs import KEEP_REDIS, RedisNeed
from roles.engine.short_messages import shortened
from session_cluster.shared.cluster.settings import Settings

# The libraries of the cache providers that Spring Boot prefers to Redis.
PREFERRED_CACHE_LIBRARIES = ("ehcache-", "jcache-", "hazelcast-spring", "infinispan-spring")
CACHE_TYPE = "spring.cache.type"
MOST_NAMED = 3


@dataclass(frozen=True)
class RequiredAppChange:
    """A problem in the app, and instructions for fixing it."""

    problem: str
    fix: str

    def __str__(self) -> str:
        return f"{self.problem} {self.fix}"


def factory_changes(artifact: Artifact, settings: Settings) -> Iterator[RequiredAppChange]:
    """Yield a problem for each class that connects to Redis without the required ACL user name."""
    if artifact.redis_code.sets_user or (settings.redis_address and not settings.redis_user):
        return
    for name in artifact.redis_code.factories:
        yield RequiredAppChange(
            f"{name} creates its own Redis connection factory without a user name, so Redis "
            "would refuse its login.",
            "Delete that @Bean method: Spring Boot then creates one with the kit's login, "
            'time-outs, TLS and Sentinels. Or add the parameters @Value("${spring.data.redis.'
            'username:}") String username and @Value("${spring.data.redis.password:}") String '
            "password, and call setUsername(username) and setPassword(password) on its "
            "RedisStandaloneConfiguration.",
        )


def cache_changes(artifact: Artifact, settings: Settings) -> Iterator[RequiredAppChange]:
    """Yield a problem if the app would store caches under Redis keys that its ACL denies."""
    code, configuration = artifact.redis_code, Configuration(artifact, settings, {})
    key_prefix = (
        "" if code.has_cache_manager else configuration.value("spring.cache.redis.key-prefix")
    )
    allowed = tuple(settings.redis_key_prefixes)
    denied = {
        name: prefix
        for name in sorted(code.caches)
        if not (prefix := f"{key_prefix}{name}::").startswith(allowed)
    }
    if not denied or not _caches_in_redis(artifact, configuration) or settings.redis_address:
        return
    prefixes = json.dumps([*allowed, *denied.values()])
    fix = f"Set redis_key_prefixes = {prefixes}; the cached values must be serializable."
    if not code.has_cache_manager and not configuration.value(CACHE_TYPE):
        provider = "caffeine" if has_library(artifact, "caffeine-") else "simple"
        fix += (
            f' Or keep them in memory: add "spring.cache.type": "{provider}" to spring_properties.'
        )
    yield RequiredAppChange(
        f"With the Redis starter, the app's caches ({', '.join(denied)}) are in Redis, which would "
        "deny access to them (NOPERM).",
        fix,
    )


def _caches_in_redis(artifact: Artifact, configuration: Configuration) -> bool:
    """Return whether the app would store its caches in Redis if a Redis were configured."""
    kind = configuration.value(CACHE_TYPE).lower()
    is_default = not kind and not has_library(artifact, *PREFERRED_CACHE_LIBRARIES)
    return artifact.redis_code.has_cache_manager or kind == "redis" or is_default


def _active_needs(artifact: Artifact, settings: Settings) -> list[RedisNeed]:
    profiles = Configuration(artifact, settings, {}).active_profiles
    return [need for need in artifact.redis_code.needs if need.applies(profiles)]


def forced_redis_sessions(artifact: Artifact, settings: Settings) -> list[str]:
    """Return a message for each annotation that overrides the choice of in-memory sessions.

    An annotation such as @EnableRedisHttpSession stores the sessions in Redis, regardless of the
    session_profile setting.
    """
    if settings.session_profile.in_redis:
        return []
    prefix = "spring.session.redis" if boot_is_before(artifact, 4) else "spring.session.data.redis"
    indexed = f', and add "{prefix}.repository-type": "indexed" to spring_properties'
    return [
        f"{shortened(need.class_name)} in app_jar has @{need.session_annotation}, which keeps the "
        f"sessions in Redis although session_profile is {settings.session_profile}. Delete the "
        f"annotation{indexed if 'Indexed' in need.session_annotation else ''}: in clustered, "
        "Spring Boot sets Spring Session up without it (docs/apps.md)."
        for need in _active_needs(artifact, settings)
        if need.session_annotation
    ]


def data_without_redis(artifact: Artifact, settings: Settings) -> list[str]:
    """Return a message if the app's code stores data in Redis, but the app gets no Redis."""
    if settings.uses_redis:
        return []
    needs = _active_needs(artifact, settings)
    users = [need.class_name for need in needs if not need.session_annotation]
    # Mention the caches only if the site has an external Redis, where the app may have stored them
    # so far. The kit's Redis accepts caches only under `redis_key_prefixes`. That setting is empty
    # whenever `uses_redis` is false.
    if settings.redis_address and _caches_in_redis(artifact, Configuration(artifact, settings, {})):
        users += [f"the cache {name}" for name in sorted(artifact.redis_code.caches)]
    if not users:
        return []
    named = ", ".join(map(shortened, users[:MOST_NAMED])) + (", …" if users[MOST_NAMED:] else "")
    return [
        f"The app has code for its own data in Redis ({named}), but the kit gives it no Redis in "
        f"{settings.session_profile}. If the app needs that data, {KEEP_REDIS}."
    ]


def redis_warnings(artifact: Artifact, settings: Settings) -> list[str]:
    if not settings.uses_redis:
        return []
    return [*map(str, (*factory_changes(artifact, settings), *cache_changes(artifact, settings)))]
