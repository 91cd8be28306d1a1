"""Formats a rollout's plan in two columns: each topic on the left, and its lines on the right."""

from collections.abc import Iterable, Iterator, Sequence
from enum import StrEnum
from typing import Protocol


class Topic(StrEnum):
    """The plan's topics, in the order in which they are printed."""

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
    """A line that asks the user to act.

    The line is printed last, under "To do", instead of under its section's topic.
    """


# A topic and its lines. Several sections may share a topic.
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


def split_topic(line: str, previous_topic: str) -> tuple[str, str]:
    """Return the topic and the text of a printed line; the topic is "" if the plan has none."""
    column = line[:WIDTH].rstrip()
    if column in tuple(Topic) or (previous_topic and not column):
        return column or previous_topic, line[WIDTH:]
    return "", line


class Named(Protocol):
    """Something that the plan lists, such as a migration or a job."""

    @property
    def name(self) -> str: ...


def names(items: Sequence[Named], most: int = 10) -> str:
    first = ", ".join(each.name for each in items[:most])
    return f"{first} and {len(items) - most} more" if items[most:] else first
