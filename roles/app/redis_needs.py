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
OTHER_DATA = re.compile(
    rb"data/redis/(core/RedisHash;|cache/RedisCacheManager|listener/\w*ListenerContainer)"
)
KEEP_REDIS = (
    "list the prefixes of its keys in redis_key_prefixes, which keeps Redis in every profile"
)


@dataclass(frozen=True)
class RedisNeed:
    """A class that needs Redis, either for the sessions or for the app's own data.

    `session_annotation` names the annotation that puts the sessions into Redis, and is "" if the
    class uses Redis for data. `profiles` has the expressions of each @Profile on the class and on
    its enclosing classes.
    """

    class_name: str
    session_annotation: str = ""
    profiles: tuple[tuple[str, ...], ...] = ()

    def applies(self, active: Collection[str]) -> bool:
        return all(any(accepts(each, active) for each in listed) for listed in self.profiles)


class RedisNeeds:
    """Scans the app's classes one by one, and collects the classes that need Redis."""

    def __init__(self) -> None:
        self._found: list[tuple[str, str]] = []
        self._profiles: dict[str, tuple[str, ...]] = {}
        self._conditional: set[str] = set()

    def add(self, name: str, code: bytes) -> None:
        if b"data/redis/" in code and (
            OTHER_DATA.search(code) or (TEMPLATE.search(code) and b"annotation/Bean;" not in code)
        ):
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
        """Return the classes that need Redis.

        Classes with a @Conditional… annotation are omitted, because only the running app can
        evaluate the condition.
        """
        needs = []
        for name, annotation in self._found:
            classes = dict.fromkeys((name, name.rpartition("$")[0], name.partition("$")[0]))
            if self._conditional.isdisjoint(classes):
                profiles = tuple(self._profiles[each] for each in classes if each in self._profiles)
                needs.append(RedisNeed(name, annotation, profiles))
        return tuple(needs)
