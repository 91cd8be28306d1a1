"""Scans the app's classes for their Java version and their use of Redis and migration tools."""

import re
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from zipfile import ZipFile

from roles.app.archive import read_entry
from roles.app.caches import CacheCode, CacheScan, ReadClass
from roles.app.limits import CLASS_SIZE
from roles.app.modules import module_classes, project_folders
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
# Matches the descriptor of a method that returns a Redis connection factory.
FACTORY = re.compile(rb"\)Lorg/springframework/data/redis/connection/[\w/]*ConnectionFactory;")
# Detects bytecode that instantiates a Lettuce or Jedis connection factory. For `new Foo()`, a class
# file contains "pkg/Foo". A field of that type appears as "Lpkg/Foo;", which must not match.
CREATES_FACTORY = re.compile(rb"(lettuce/Lettuce|jedis/Jedis)ConnectionFactory(?![;$\w])")
# Matches the libraries through which an app can reach Redis.
REDIS_CLIENT = re.compile(r"/(spring-data-redis|lettuce-core|jedis|redisson)-\d[^/]*\.jar$")
# Maps class names to migration tools. Bytecode that contains such a name calls the tool directly.
MIGRATION_TOOLS = {
    b"org/flywaydb/core/Flyway": "flyway",
    b"liquibase/Liquibase": "liquibase",
    b"liquibase/command/CommandScope": "liquibase",
    b"SpringLiquibase": "liquibase",
}
WORDS = (*INDEXED, CONFIGURE_ACTION, OLD_INDEXED, *MIGRATION_TOOLS)
MAGIC = b"\xca\xfe\xba\xbe"
# Subtract this from a class file's major version to get the Java version: 61 means Java 17.
CLASS_VERSION_OFFSET = 44


@dataclass(frozen=True)
class RedisCode:
    """How the app's own classes use Redis.

    `factories` are the classes that create a connection factory. `sets_user` is true if one of
    these classes calls setUsername.

    `needs` are the classes that need Redis.
    """

    factories: tuple[str, ...] = ()
    sets_user: bool = False
    caches: CacheCode = field(default_factory=CacheCode)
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
    """Scan the app's own classes, but not its libraries. Its modules count only for Redis.

    The manifest's `main_class` also counts towards the required Java version.
    """
    names, main = archive.namelist(), main_class.replace(".", "/") + ".class"
    versions = {_version(read_entry(archive, main, CLASS_SIZE)) if main in names else None}
    words: set[bytes] = set()
    beans, class_names = _RedisBeans(), []
    for name, code in own_classes(archive):
        if MULTI_RELEASE not in name:
            versions.add(_version(code))
        words.update(word for word in WORDS if word in code)
        beans.add(name, code)
        class_names.append(name)
    if any(map(REDIS_CLIENT.search, names)):
        for name, code in module_classes(archive, project_folders(class_names)):
            beans.add(name, code, is_in_module=True)
    annotations = (OLD_INDEXED,) if any(OLD_SESSION in name for name in names) else INDEXED
    return ClassScan(
        max((each for each in versions if each is not None), default=None),
        not words.isdisjoint(annotations) and CONFIGURE_ACTION not in words,
        beans.code(partial(_own_class, archive)),
        frozenset(tool for word, tool in MIGRATION_TOOLS.items() if word in words),
    )


def _own_class(archive: ZipFile, name: str) -> bytes:
    for folder in CLASSES:
        with suppress(KeyError):
            return read_entry(archive, f"{folder}{name}.class", CLASS_SIZE)
    return b""


class _RedisBeans:
    def __init__(self) -> None:
        self._factories: list[str] = []
        self._caches, self._needs = CacheScan(), RedisNeeds()
        self._sets_user = False

    def add(self, name: str, code: bytes, is_in_module: bool = False) -> None:
        self._needs.add(name, code, is_in_module)
        self._caches.add(code)
        if b"annotation/Bean;" in code and FACTORY.search(code) and CREATES_FACTORY.search(code):
            self._factories.append(name)
            self._sets_user |= b"setUsername" in code

    def code(self, read_class: ReadClass) -> RedisCode:
        caches = self._caches.result(read_class)
        return RedisCode(tuple(self._factories), self._sets_user, caches, self._needs.result())


def _version(code: bytes) -> int | None:
    is_class = len(code) >= 8 and code.startswith(MAGIC)
    return int.from_bytes(code[6:8], "big") - CLASS_VERSION_OFFSET if is_class else None
