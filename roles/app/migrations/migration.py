"""A migration, and what is new about those of a release."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Literal

Risk = Literal["compatible", "unknown", "breaking"]
# From the least to the most harmful.
RISKS: tuple[Risk, ...] = ("compatible", "unknown", "breaking")


@dataclass(frozen=True)
class Migration:
    """A file of Flyway, or a change set of Liquibase.

    `key` is its identity in the tool's history table, `name` is for people, and `file` is its path
    on the class path. One that `repeats` runs again whenever its checksum has changed.
    """

    key: str
    name: str
    file: str
    checksum: str
    repeats: bool = False
    # What it does, in the form that judging.py reads; "" for code.
    text: str = field(default="", repr=False)


@dataclass(frozen=True)
class Judgement:
    """A migration's risk for the running release; `reason` is such as "drops loan.title"."""

    migration: Migration
    risk: Risk
    reason: str = ""


def pending(migrations: Sequence[Migration], applied: Mapping[str, str]) -> list[Migration]:
    """Return those that will run; `applied` has the checksums of those that have run, by key."""
    return [
        each
        for each in migrations
        if each.key not in applied or (each.repeats and applied[each.key] != each.checksum)
    ]


def edited(migrations: Sequence[Migration], applied: Mapping[str, str]) -> list[Migration]:
    """Return those that have changed since they ran, which both tools refuse."""
    return [
        each
        for each in migrations
        if not each.repeats and applied.get(each.key, each.checksum) != each.checksum
    ]
