"""The layout of a rollout's plan: each topic once, at the left of its lines."""

from collections.abc import Iterable, Iterator
from enum import StrEnum


class Topic(StrEnum):
    """In the order of the plan."""

    RELEASE = "Release"
    SETTINGS = "Settings"
    DATABASE = "Database"
    VISITORS = "Visitors"
    SESSIONS = "Sessions"
    WATCH = "Watch"
    JOBS = "Jobs"
    OLD_SITE = "Old site"
    HOSTS = "Hosts"
    WARNING = "Warning"


# What the plan says about a topic; several sections may have the same one.
Section = tuple[Topic, Iterable[str]]
WIDTH = max(map(len, Topic)) + 2


def plan_lines(sections: Iterable[Section]) -> Iterator[str]:
    texts: dict[Topic, list[str]] = {topic: [] for topic in Topic}
    for topic, lines in sections:
        texts[topic] += lines
    for topic, lines in texts.items():
        for number, line in enumerate(dict.fromkeys(lines)):
            yield f"{'' if number else topic:{WIDTH}}{line}"
