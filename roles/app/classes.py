"""Scans the app's classes for their Java version and their use of Redis and migration tools."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from zipfile import ZipFile

from roles.app.archive import read_entry
from roles.app.bytecode import read_annotations
from roles.app.limits import CLASS_SIZE
from roles.app.redis_needs import RedisNeed, RedisNeeds

# The folders of the app's own classes in Spring Boot's JARs and WARs.
CLASSES = ("BOOT-INF/classes/", "WEB-INF/classes/")
# The versioned classes of a multi-release JAR. They don't raise the required Java version, because
# the JVM ignores versioned classes that are too new for it.
MULTI_RELEASE = "META-INF.versions."
# The annotations that enable Spring Session's indexed repository, which reconfigures the Redis
# server at start-up.
INDEXED = (b"EnableRedisIndexedHttpSession", b"EnableRedisIndexedWebSession")
# An app that defines a bean of this type decides itself whether the Redis server is reconfigured.
CONFIGURE_ACTION = b"ConfigureRedisAction"
# Before Spring Session 3, this annotation enables the indexed repository.
OLD_INDEXED = b"EnableRedisHttpSession"
OLD_SESSION = "/spring-session-data-redis-2."
# Match the descriptors of methods that return a Redis connection factory or a cache manager.
FACTORY = re.compile(rb"\)Lorg/springframework/data/redis/connection/[\w/]*ConnectionFactory;")
CACHE_MANAGER = re.compile(rb"\)Lorg/springframework/[\w/]*CacheManager;")
# Detects bytecode that instantiates a Lettuce or Jedis connection factory. For `new Foo()`, a class
# file contains "pkg/Foo". A field of that type appears as "Lpkg/Foo;", which must not match.
CREATES_FACTORY = re.compile(rb"(lettuce/Lettuce|jedis/Jedis)ConnectionFactory(?![;$\w])")
CACHE_ANNOTATION = re.compile(
    r"org\.springframework\.cache\.annotation\.Cache(able|Put|Evict|Config)"
)
OWN_CACHE_KEYS = (b"computePrefixWith", b"prefixCacheNameWith", b"disableKeyPrefix")
CACHING = b"/EnableCaching;"
# Maps class names to migration tools. Bytecode that contains such a name calls the tool directly.
MIGRATION_TOOLS = {
    b"org/flywaydb/core/Flyway": "flyway",
    b"liquibase/Liquibase": "liquibase",
    b"liquibase/command/CommandScope": "liquibase",
    b"SpringLiquibase": "liquibase",
}
WORDS = (*INDEXED, CONFIGURE_ACTION, OLD_INDEXED, CACHING, *MIGRATION_TOOLS)
MAGIC = b"\xca\xfe\xba\xbe"
# Subtract this from a class file's major version to get the Java version: 61 means Java 17.
CLASS_VERSION_OFFSET = 44


@dataclass(frozen=True)
class RedisCode:
    """How the app's own classes use Redis.

    `factories` are the classes that create a connection factory. `sets_user` is true if one of
    these classes calls setUsername.

    `caches` are the cache names in annotations such as @Cacheable. The set is left empty if the app
    defines a non-Redis cache manager or custom key prefixes.

    `has_cache_manager` is true if the app defines a RedisCacheManager bean. Such a bean stores the
    caches in Redis, whatever the Spring properties specify.
    """

    factories: tuple[str, ...] = ()
    sets_user: bool = False
    caches: frozenset[str] = frozenset()
    has_cache_manager: bool = False
    needs: tuple[RedisNeed, ...] = ()


@dataclass(frozen=True)
class ClassScan:
    """The results of scanning the app's own classes.

    `java` is the Java version that the classes need, or None if unknown.

    `sets_up_redis` is true if an annotation makes Spring Session reconfigure the Redis server at
    start-up. The app can prevent the reconfiguration with a ConfigureRedisAction bean, but not with
    a Spring property.
    """

    java: int | None
    sets_up_redis: bool
    redis: RedisCode
    migration_tools: frozenset[str]


def own_classes(archive: ZipFile) -> Iterator[tuple[str, bytes]]:
    """Yield the name and bytecode of each of the app's classes, one at a time to save memory."""
    for file in archive.namelist():
        if file.startswith(CLASSES) and file.endswith(".class"):
            name = file.split("/", 2)[2].removesuffix(".class").replace("/", ".")
            yield name, read_entry(archive, file, CLASS_SIZE)


def read_code(archive: ZipFile, main_class: str) -> ClassScan:
    """Scan the app's own classes, but not its libraries.

    The manifest's `main_class` also counts towards the required Java version.
    """
    names, main = archive.namelist(), main_class.replace(".", "/") + ".class"
    versions = {_version(read_entry(archive, main, CLASS_SIZE)) if main in names else None}
    words: set[bytes] = set()
    beans = _RedisBeans()
    for name, code in own_classes(archive):
        if MULTI_RELEASE not in name:
            versions.add(_version(code))
        words.update(word for word in WORDS if word in code)
        beans.add(name, code)
    annotations = (OLD_INDEXED,) if any(OLD_SESSION in name for name in names) else INDEXED
    return ClassScan(
        max((each for each in versions if each is not None), default=None),
        not words.isdisjoint(annotations) and CONFIGURE_ACTION not in words,
        beans.code(is_caching=CACHING in words),
        frozenset(tool for word, tool in MIGRATION_TOOLS.items() if word in words),
    )


class _RedisBeans:
    def __init__(self) -> None:
        self._factories: list[str] = []
        self._caches: set[str] = set()
        self._needs = RedisNeeds()
        self._sets_user = self._has_manager = self._in_redis = self._has_own_keys = False

    def add(self, name: str, code: bytes) -> None:
        self._needs.add(name, code)
        if b"/cache/annotation/" in code:
            self._caches.update(_cache_names(code))
        if b"annotation/Bean;" not in code:
            return
        self._has_own_keys |= any(word in code for word in OWN_CACHE_KEYS)
        if FACTORY.search(code) and CREATES_FACTORY.search(code):
            self._factories.append(name)
            self._sets_user |= b"setUsername" in code
        if CACHE_MANAGER.search(code):
            self._has_manager = True
            self._in_redis |= b"RedisCacheManager" in code

    def code(self, is_caching: bool) -> RedisCode:
        has_custom_caching = self._has_own_keys or (self._has_manager and not self._in_redis)
        caches = frozenset(self._caches if is_caching and not has_custom_caching else ())
        return RedisCode(
            tuple(self._factories), self._sets_user, caches, self._in_redis, self._needs.result()
        )


def _cache_names(code: bytes) -> Iterator[str]:
    for each in read_annotations(code):
        if CACHE_ANNOTATION.fullmatch(each.type):
            yield from (*each.values.get("value", []), *each.values.get("cacheNames", []))


def _version(code: bytes) -> int | None:
    is_class = len(code) >= 8 and code.startswith(MAGIC)
    return int.from_bytes(code[6:8], "big") - CLASS_VERSION_OFFSET if is_class else None
