"""Finds what an app keeps in Redis, and code that would fail with the kit's Redis or without it."""

import json
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from roles.app.artifact import Artifact, read_artifact
from roles.app.configuration import Configuration, boolean
from roles.app.dependencies import boot_is_before, has_library
from roles.app.redis_needs import DATA_LIBRARY, RedisNeed
from roles.engine.errors import RefusedError
from roles.engine.short_messages import shortened
from roles.redis.own_data import OwnData
from session_cluster.shared.cluster.settings import Settings

# The libraries of the cache providers that Spring Boot prefers to Redis.
PREFERRED_CACHE_LIBRARIES = ("ehcache-", "jcache-", "hazelcast-spring", "infinispan-spring")
CACHE_TYPE = "spring.cache.type"
SPRING_DATA_REDIS = "spring-data-redis-"
# Matches a key prefix that means only itself in Redis's ACL file and in a shell.
PLAIN_PREFIX = re.compile(r"[A-Za-z0-9:._/#@-]+")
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


def read_own_data(settings: Settings) -> OwnData | None:
    """Return what `app_jar` keeps in Redis besides sessions.

    Only a deploy needs the JAR, and refuses a missing one itself.
    """
    try:
        return own_data_of(read_artifact(settings.jar), settings)
    except RefusedError:
        return None


def own_data_of(artifact: Artifact, settings: Settings) -> OwnData | None:
    if _data_users(artifact, settings) or _caches_in_redis(artifact, settings):
        return OwnData(_all_cache_prefixes(artifact, settings))
    return None


def _data_users(artifact: Artifact, settings: Settings) -> list[str]:
    """Return the classes and libraries that may store data in Redis."""
    needs = _active_needs(artifact, settings)
    classes = [need.class_name for need in needs if not need.session_annotation]
    return [*classes, *sorted(filter(DATA_LIBRARY.match, artifact.libraries))]


def _caches_in_redis(artifact: Artifact, settings: Settings) -> bool:
    """Return whether the app would store its caches in Redis if a Redis were configured."""
    caches = artifact.redis_code.caches
    if not caches.is_on or not has_library(artifact, SPRING_DATA_REDIS):
        return False
    kind = Configuration(artifact, settings, {}).value(CACHE_TYPE).lower()
    is_default = not kind and not has_library(artifact, *PREFERRED_CACHE_LIBRARIES)
    return caches.has_redis_manager or kind == "redis" or is_default


def _cache_prefixes(artifact: Artifact, settings: Settings) -> dict[str, str]:
    """Return the key prefix of each cache in Redis whose keys the kit can recognise, by name."""
    if not _caches_in_redis(artifact, settings):
        return {}
    caches, configuration = artifact.redis_code.caches, Configuration(artifact, settings, {})
    if caches.key_prefixes is None or len(caches.key_prefixes) > 1:
        return {}
    names, start = set(caches.names), "".join(caches.key_prefixes)
    if not caches.has_redis_manager and not start:
        if boolean(configuration.value("spring.cache.redis.use-key-prefix")) is False:
            return {}
        names.update(configuration.values("spring.cache.cache-names"))
        start = configuration.value("spring.cache.redis.key-prefix")
    prefixes = {name: f"{start}{name}::" for name in sorted(names)}
    return {name: prefix for name, prefix in prefixes.items() if PLAIN_PREFIX.fullmatch(prefix)}


def _all_cache_prefixes(artifact: Artifact, settings: Settings) -> frozenset[str]:
    """Add the caches whose keys the app computes, if a listed prefix ends with the cache's name."""
    if not _caches_in_redis(artifact, settings):
        return frozenset()
    known = _cache_prefixes(artifact, settings)
    declared = Configuration(artifact, settings, {}).values("spring.cache.cache-names")
    names = {*artifact.redis_code.caches.names, *declared} - known.keys()
    ends = tuple(f":{name}{separator}" for name in names for separator in (":", "::"))
    listed = (each for each in settings.redis_key_prefixes if f":{each}".endswith(ends))
    return frozenset([*known.values(), *listed])


def _memory_advice(artifact: Artifact, settings: Settings) -> str:
    is_chosen = Configuration(artifact, settings, {}).value(CACHE_TYPE)
    if artifact.redis_code.caches.has_redis_manager or is_chosen:
        return ""
    provider = "caffeine" if has_library(artifact, "caffeine-") else "simple"
    return f' Or keep the caches in memory: add "{CACHE_TYPE}": "{provider}" to spring_properties.'


def cache_changes(artifact: Artifact, settings: Settings) -> Iterator[RequiredAppChange]:
    """Yield a problem if Redis would deny the keys of the app's caches, or can't store a value."""
    allowed = tuple(settings.redis_key_prefixes)
    denied = {
        name: prefix
        for name, prefix in _cache_prefixes(artifact, settings).items()
        if not prefix.startswith(allowed)
    }
    if allowed and denied and not settings.redis_address:
        yield RequiredAppChange(
            f"The app's caches ({', '.join(denied)}) are in Redis, but not in redis_key_prefixes, "
            "so Redis would deny access to them (NOPERM).",
            f"Set redis_key_prefixes = {json.dumps([*allowed, *denied.values()])}."
            f"{_memory_advice(artifact, settings)}",
        )
    classes = artifact.redis_code.caches.unserializable
    if classes and not allowed and _caches_in_redis(artifact, settings):
        yield RequiredAppChange(
            "With the Redis starter, the app's caches are in Redis, which can't store "
            f"{_named(classes)}, so the pages that cache them would fail.",
            f"Let these classes implement Serializable.{_memory_advice(artifact, settings)}",
        )


def shared_redis_changes(
    artifact: Artifact, settings: Settings, other_apps: Sequence[str]
) -> Iterator[RequiredAppChange]:
    """Yield a problem if the app needs every key of a Redis that `other_apps` use too."""
    if not other_apps or settings.redis_key_prefixes or not own_data_of(artifact, settings):
        return
    users, caches = _data_users(artifact, settings), _cache_prefixes(artifact, settings)
    example = f", including {json.dumps([*caches.values()])}" if caches else ""
    yield RequiredAppChange(
        f"The app keeps its own data in Redis ({_named(users) or 'its caches'}), but that Redis "
        f"also serves {' and '.join(other_apps)}, so it would deny the app's keys (NOPERM).",
        f"List their prefixes in redis_key_prefixes{example}, or give this app its own Redis host."
        f"{'' if users else _memory_advice(artifact, settings)}",
    )


def _named(names: Sequence[str]) -> str:
    return ", ".join(map(shortened, names[:MOST_NAMED])) + (", …" if names[MOST_NAMED:] else "")


def _active_needs(artifact: Artifact, settings: Settings) -> list[RedisNeed]:
    if not (needs := artifact.redis_code.needs):
        return []
    profiles = Configuration(artifact, settings, {}).active_profiles
    return [need for need in needs if need.applies(profiles)]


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
        "Spring Boot sets Spring Session up without it (docs/sessions.md)."
        for need in _active_needs(artifact, settings)
        if need.session_annotation and need.is_certain
    ]


def data_without_redis(artifact: Artifact, settings: Settings) -> list[str]:
    """Return a message if the app's code stores data in Redis, but the app gets no Redis."""
    if settings.uses_redis:
        return []
    needs = _active_needs(artifact, settings)
    users = [need.class_name for need in needs if need.is_certain and not need.session_annotation]
    if not users:
        return []
    return [
        f"The app has code for its own data in Redis ({_named(users)}), but the inventory names no "
        "Redis. If the app needs that data, add a host to the group redis, or set redis_address."
    ]


def redis_warnings(artifact: Artifact, settings: Settings) -> list[str]:
    if not settings.uses_redis:
        return []
    changes = (*factory_changes(artifact, settings), *cache_changes(artifact, settings))
    return [*map(str, changes), *_unknown_cache_warnings(artifact, settings)]


def _unknown_cache_warnings(artifact: Artifact, settings: Settings) -> Iterator[str]:
    if _caches_in_redis(artifact, settings) and not _all_cache_prefixes(artifact, settings):
        yield (
            "The kit can't tell which of the app's keys in Redis are caches, so neither a rollback "
            "nor a full Redis empties them. To change that, list the prefixes of all the app's "
            "keys in redis_key_prefixes, with one for each cache: docs/redis.md."
        )
