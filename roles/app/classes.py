"""Read from a JAR's classes which Java they need, and how they use Redis and Spring Security."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from zipfile import ZipFile

from roles.app.bytecode import read_annotations

# The folders of the app's own classes in Spring Boot's JARs and WARs.
CLASSES = ("BOOT-INF/classes/", "WEB-INF/classes/")
# Java ignores the classes in there that need a newer version.
MULTI_RELEASE = "META-INF/versions/"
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
OWN_SECURITY = (b"/web/SecurityFilterChain;", b"WebSecurityConfigurerAdapter")
ACTUATOR_RULES = (b"/actuator", b"/EndpointRequest")
MAGIC = b"\xca\xfe\xba\xbe"
# Classes for Java 1 have version 45.
FIRST_VERSION = 44


def java_of_classes(archive: ZipFile, main_class: str) -> int | None:
    """Return the Java version that the app's own classes and its main class need.

    None if no class tells. Libraries are not checked.
    """
    main = main_class.replace(".", "/") + ".class"
    versions = [
        version
        for name in archive.namelist()
        if name.endswith(".class") and (name == main or name.startswith(CLASSES))
        if MULTI_RELEASE not in name
        if (version := _version(archive, name)) is not None
    ]
    return max(versions) - FIRST_VERSION if versions else None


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


def own_classes(archive: ZipFile) -> dict[str, bytes]:
    return {
        name.split("/", 2)[2].removesuffix(".class").replace("/", "."): archive.read(name)
        for name in archive.namelist()
        if name.startswith(CLASSES) and name.endswith(".class")
    }


def _mention(classes: dict[str, bytes], *words: bytes) -> bool:
    return any(word in code for code in classes.values() for word in words)


def sets_up_redis(archive: ZipFile, classes: dict[str, bytes]) -> bool:
    """Return whether Spring Session sets up Redis because of an annotation in the app's code.

    Properties can't prevent that; only a ConfigureRedisAction bean of the app can.
    """
    is_old = any(OLD_SESSION in name for name in archive.namelist())
    annotations = (OLD_INDEXED,) if is_old else INDEXED
    return _mention(classes, *annotations) and not _mention(classes, OWN_SETUP)


def may_guard_actuator(classes: dict[str, bytes]) -> bool:
    """Return whether the app has its own rules for Spring Security, and none for Actuator."""
    return _mention(classes, *OWN_SECURITY) and not _mention(classes, *ACTUATOR_RULES)


def redis_code(classes: dict[str, bytes]) -> RedisCode:
    beans = {name: code for name, code in classes.items() if b"annotation/Bean;" in code}
    factories = {
        name: code
        for name, code in beans.items()
        if FACTORY.search(code) and CREATES_FACTORY.search(code)
    }
    managers = {name: code for name, code in beans.items() if CACHE_MANAGER.search(code)}
    in_redis = _mention(managers, b"RedisCacheManager")
    cached = [code for code in classes.values() if b"/cache/annotation/" in code]
    is_own = _mention(beans, *OWN_CACHE_KEYS) or (managers and not in_redis)
    if is_own or not _mention(classes, b"/EnableCaching;"):
        cached = []
    names = frozenset(name for code in cached for name in _cache_names(code))
    return RedisCode(tuple(factories), _mention(factories, b"setUsername"), names, in_redis)


def _cache_names(code: bytes) -> Iterator[str]:
    for each in read_annotations(code):
        if CACHE_ANNOTATION.fullmatch(each.type):
            yield from (*each.values.get("value", []), *each.values.get("cacheNames", []))


def _version(archive: ZipFile, name: str) -> int | None:
    with archive.open(name) as entry:
        head = entry.read(8)
    return int.from_bytes(head[6:8], "big") if len(head) == 8 and head.startswith(MAGIC) else None
