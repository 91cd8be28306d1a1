"""Finds the app's classes that need Redis even if session_profile selects in-memory sessions."""

import re
from collections.abc import Collection
from dataclasses import dataclass

from roles.app.bytecode import Annotation, read_annotations
from roles.app.profile_expression import accepts

SESSION_ANNOTATION = re.compile(r"EnableRedis(Indexed)?(Http|Web)Session")
PROFILE = "org.springframework.context.annotation.Profile"
# Matches the use of a RedisTemplate. A class with @Bean methods probably only defines the template
# and stores nothing in Redis, so `RedisNeeds.add` ignores matches in those classes.
TEMPLATE = re.compile(rb"data/redis/core/\w*(Template|Operations)")
# A class name that doesn't end a type descriptor belongs to a call of one of the class's methods.
OTHER_DATA = re.compile(
    rb"data/redis/(core/RedisHash;|cache/RedisCacheManager|listener/\w*ListenerContainer)"
    rb"|data/redis/(core/\w+Operations|connection/Redis(Connection|\w+Commands))(?![;<\w$])"
    rb"|data/redis/(stream/\w*ListenerContainer|support/(atomic|collections)/)"
    rb"|org/redisson/(api/R[A-Z]|spring/cache/)|springframework/integration/redis/"
    rb"|io/lettuce/core/api/a?sync/|redis/clients/jedis/(Jedis|JedisPooled|UnifiedJedis)(?![\w$])"
)
# Each match of the two patterns above contains one of these words, which are faster to find.
CLIENT_WORDS = (b"redis", b"lettuce")
# Matches the libraries that store locks, limits, queues or tokens in Redis for the app.
DATA_LIBRARY = re.compile(
    r"(spring-integration|shedlock-provider|bucket4j|lock4j|jetcache|sa-token|shiro)"
    r"[\w-]*-(redis|lettuce|jedis)|redisson-hibernate|redis-om-spring|rqueue-"
)
KEEP_REDIS = (
    "name a Redis in the inventory. If there is one, the kit has missed the app's use of it, so "
    "list the prefixes of its keys in redis_key_prefixes"
)


@dataclass(frozen=True)
class RedisNeed:
    """A class that needs Redis, either for the sessions or for the app's own data.

    `session_annotation` names the annotation that puts the sessions into Redis, and is "" if the
    class uses Redis for data. `profiles` has the expressions of each @Profile on the class and on
    its enclosing classes. `is_certain` is false if only the running app knows whether it loads the
    class, as with a @Conditional… annotation.
    """

    class_name: str
    session_annotation: str = ""
    profiles: tuple[tuple[str, ...], ...] = ()
    is_certain: bool = True

    def applies(self, active: Collection[str]) -> bool:
        return all(any(accepts(each, active) for each in listed) for listed in self.profiles)


class RedisNeeds:
    """Scans the app's classes one by one, and collects the classes that need Redis."""

    def __init__(self) -> None:
        self._found: list[tuple[str, str]] = []
        self._profiles: dict[str, tuple[str, ...]] = {}
        self._conditional: set[str] = set()

    def add(self, name: str, code: bytes, is_in_module: bool = False) -> None:
        if is_in_module:
            self._conditional.add(name)
        if any(word in code for word in CLIENT_WORDS) and _uses_data(code):
            self._found.append((name, ""))
        if any(word in code for word in (b"/EnableRedis", b"/Profile;", b"/Conditional")):
            for annotation in read_annotations(code):
                if not annotation.member:
                    self._add_annotation(name, annotation)

    def _add_annotation(self, name: str, annotation: Annotation) -> None:
        simple_name = annotation.type.rpartition(".")[2]
        if SESSION_ANNOTATION.fullmatch(simple_name):
            self._found.append((name, simple_name))
        elif annotation.type == PROFILE:
            self._profiles[name] = tuple(annotation.values.get("value", ()))
        elif simple_name.startswith("Conditional"):
            self._conditional.add(name)

    def result(self) -> tuple[RedisNeed, ...]:
        needs = []
        for name, annotation in self._found:
            classes = dict.fromkeys((name, name.rpartition("$")[0], name.partition("$")[0]))
            profiles = tuple(self._profiles[each] for each in classes if each in self._profiles)
            is_certain = self._conditional.isdisjoint(classes)
            needs.append(RedisNeed(name, annotation, profiles, is_certain))
        return tuple(needs)


def _uses_data(code: bytes) -> bool:
    only_defines = b"annotation/Bean;" in code and b"convertAndSend" not in code
    return bool(OTHER_DATA.search(code) or (TEMPLATE.search(code) and not only_defines))
