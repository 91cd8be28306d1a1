"""Read from a JAR's classes which Java they need, and how they use Redis and migrations."""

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
# Java ignores the classes in there that need a newer version.
MULTI_RELEASE = "META-INF.versions."
# Spring Session's annotations, and the type of the bean that replaces its setup of Redis.
INDEXED = (b"EnableRedisIndexedHttpSession", b"EnableRedisIndexedWebSession")
OWN_SETUP = b"ConfigureRedisAction"
# Before Spring Session 3, this one enables the indexed repository.
OLD_INDEXED = b"EnableRedisHttpSession"
OLD_SESSION = "/spring-session-data-redis-2."
# Methods that return such a bean.
FACTORY = re.compile(rb"\)Lorg/springframework/data/redis/connection/[\w/]*ConnectionFactory;")
CACHE_MANAGER = re.compile(rb"\)Lorg/springframework/[\w/]*CacheManager;")
# The name of a class that the code instantiates, unlike the types in a signature.
CREATES_FACTORY = re.compile(rb"(lettuce/Lettuce|jedis/Jedis)ConnectionFactory(?![;$\w])")
CACHE_ANNOTATION = re.compile(
    r"org\.springframework\.cache\.annotation\.Cache(able|Put|Evict|Config)"
)
OWN_CACHE_KEYS = (b"computePrefixWith", b"prefixCacheNameWith", b"disableKeyPrefix")
CACHING = b"/EnableCaching;"
# Names that a class contains if it uses a migration tool itself.
MIGRATION_TOOLS = {
    b"org/flywaydb/core/Flyway": "flyway",
    b"liquibase/Liquibase": "liquibase",
    b"liquibase/command/CommandScope": "liquibase",
    b"SpringLiquibase": "liquibase",
}
WORDS = (*INDEXED, OWN_SETUP, OLD_INDEXED, CACHING, *MIGRATION_TOOLS)
MAGIC = b"\xca\xfe\xba\xbe"
# Classes for Java 1 have version 45.
FIRST_VERSION = 44


@dataclass(frozen=True)
class RedisCode:
    """The app's own code for Redis; `factories` are classes that create a connection factory.

    `caches` are those that annotations name, unless the code keeps them elsewhere or chooses their
    keys. `has_cache_manager` means that it puts them into Redis, whatever the properties are.
    """

    factories: tuple[str, ...] = ()
    sets_user: bool = False
    caches: frozenset[str] = frozenset()
    has_cache_manager: bool = False
    needs: tuple[RedisNeed, ...] = ()


@dataclass(frozen=True)
class OwnCode:
    """Facts from the app's own classes; `java` is None if no class has a version.

    `sets_up_redis`: Spring Session does so because of an annotation. Properties can't prevent that;
    only a ConfigureRedisAction bean of the app can.
    """

    java: int | None
    sets_up_redis: bool
    redis: RedisCode
    migration_tools: frozenset[str]


def own_classes(archive: ZipFile) -> Iterator[tuple[str, bytes]]:
    """Yield each class with its name, so that only one is in memory."""
    for file in archive.namelist():
        if file.startswith(CLASSES) and file.endswith(".class"):
            name = file.split("/", 2)[2].removesuffix(".class").replace("/", ".")
            yield name, read_entry(archive, file, CLASS_SIZE)


def read_code(archive: ZipFile, main_class: str) -> OwnCode:
    """Read the app's own classes, and the version of its main class; libraries are not checked."""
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
    return OwnCode(
        max((each for each in versions if each is not None), default=None),
        not words.isdisjoint(annotations) and OWN_SETUP not in words,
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
        is_own = self._has_own_keys or (self._has_manager and not self._in_redis)
        caches = frozenset(self._caches if is_caching and not is_own else ())
        return RedisCode(
            tuple(self._factories), self._sets_user, caches, self._in_redis, self._needs.result()
        )


def _cache_names(code: bytes) -> Iterator[str]:
    for each in read_annotations(code):
        if CACHE_ANNOTATION.fullmatch(each.type):
            yield from (*each.values.get("value", []), *each.values.get("cacheNames", []))


def _version(code: bytes) -> int | None:
    is_class = len(code) >= 8 and code.startswith(MAGIC)
    return int.from_bytes(code[6:8], "big") - FIRST_VERSION if is_class else None
