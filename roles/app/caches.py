"""Finds the caches in the app's classes: their names, their key prefixes and their values."""

import re
from collections.abc import Callable, Iterable
from dataclasses import dataclass

from roles.app.bytecode import read_ancestry, read_annotations, read_arguments

CACHING = b"/EnableCaching;"
CACHE_ANNOTATION = re.compile(
    r"org\.springframework\.cache\.annotation\.Cache(able|Put|Evict|Config)"
)
STORES_RESULT = ("Cacheable", "CachePut")
# Matches the descriptor of a method that returns a cache manager.
CACHE_MANAGER = re.compile(rb"\)Lorg/springframework/[\w/]*CacheManager;")
COMPUTED_KEYS = (b"computePrefixWith", b"disableKeyPrefix", b"prefixKeysWith")
ADDS_PREFIX = "prefixCacheNameWith"
OWN_DEFAULTS = b"data/redis/cache/RedisCache"
CLASS_IN_SIGNATURE = re.compile(r"L([\w/$]+)[;<]")
ROOT_CLASSES = ("java/lang/Object", "java/lang/Record")
# Returns the bytecode of one of the app's classes, or b"" for any other class.
ReadClass = Callable[[str], bytes]


@dataclass(frozen=True)
class CacheCode:
    """How the app's own classes cache.

    `is_on` is false without @EnableCaching, and with a cache manager bean that isn't for Redis.
    `names` are the cache names in annotations such as @Cacheable.

    `has_redis_manager` is true for a RedisCacheManager bean, which stores the caches in Redis
    whatever the Spring properties specify.

    `key_prefixes` are the texts that the code puts before a cache's name; None if it computes keys.
    `unserializable` are the cached classes that Spring's default serializer would reject.
    """

    is_on: bool = False
    names: frozenset[str] = frozenset()
    has_redis_manager: bool = False
    key_prefixes: frozenset[str] | None = frozenset()
    unserializable: tuple[str, ...] = ()


class CacheScan:
    """Scans the app's classes one by one."""

    def __init__(self) -> None:
        self._names: set[str] = set()
        self._results: set[str] = set()
        self._prefixes: set[str | None] = set()
        self._is_enabled = self._has_manager = self._in_redis = self._has_own_defaults = False

    def add(self, code: bytes) -> None:
        if b"/cache/annotation/" in code:
            self._is_enabled |= CACHING in code
            self._add_annotations(code)
        if OWN_DEFAULTS in code:
            self._has_own_defaults = True
            self._prefixes.update(read_arguments(code, ADDS_PREFIX))
            if any(word in code for word in COMPUTED_KEYS):
                self._prefixes.add(None)
        if b"annotation/Bean;" in code and CACHE_MANAGER.search(code):
            self._has_manager = True
            self._in_redis |= b"RedisCacheManager" in code

    def _add_annotations(self, code: bytes) -> None:
        for each in read_annotations(code):
            if CACHE_ANNOTATION.fullmatch(each.type):
                self._names.update(each.values.get("value", []), each.values.get("cacheNames", []))
                if each.type.endswith(STORES_RESULT):
                    result = each.signature.partition(")")[2].partition("^")[0]
                    self._results.update(CLASS_IN_SIGNATURE.findall(result))

    def result(self, read_class: ReadClass) -> CacheCode:
        if not self._is_enabled or (self._has_manager and not self._in_redis):
            return CacheCode()
        prefixes = frozenset(each for each in self._prefixes if each is not None)
        results = () if self._has_own_defaults else self._results
        return CacheCode(
            is_on=True,
            names=frozenset(self._names),
            has_redis_manager=self._in_redis,
            key_prefixes=None if None in self._prefixes else prefixes,
            unserializable=_unserializable(results, read_class),
        )


def _unserializable(names: Iterable[str], read_class: ReadClass) -> tuple[str, ...]:
    found = (name for name in sorted(names) if _is_unserializable(name, read_class))
    return tuple(name.replace("/", ".") for name in found)


def _is_unserializable(name: str, read_class: ReadClass) -> bool:
    """Return whether that is certain. Any supertype from a library might be Serializable."""
    ancestry = read_ancestry(read_class(name))
    if ancestry is None or ancestry.is_abstract:
        return False
    pending, seen = set(ancestry.supertypes), set(ROOT_CLASSES)
    while pending := pending - seen:
        seen.add(supertype := pending.pop())
        if (ancestry := read_ancestry(read_class(supertype))) is None:
            return False
        pending.update(ancestry.supertypes)
    return True
