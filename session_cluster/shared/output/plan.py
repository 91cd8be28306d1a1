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
    TO_DO = "To do"


class ToDo(str):
    """A line that asks the user to act. The plan shows it last, whichever section has it."""


# What the plan says about a topic; several sections may have the same one.
Section = tuple[Topic, Iterable[str]]
WIDTH = max(map(len, Topic)) + 2


def plan_lines(sections: Iterable[Section]) -> Iterator[str]:
    texts: dict[Topic, list[str]] = {topic: [] for topic in Topic}
    for topic, lines in sections:
        for line in lines:
            texts[Topic.TO_DO if isinstance(line, ToDo) else topic].append(line)
    for topic, lines in texts.items():
        for number, line in enumerate(dict.fromkeys(lines)):
            yield f"{'' if number else topic:{WIDTH}}{line}"
