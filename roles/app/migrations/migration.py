"""A migration, and what is new about those of a release."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from hashlib import sha256
from posixpath import dirname
from typing import Literal

Risk = Literal["compatible", "unknown", "breaking"]
# From the least to the most harmful.
RISKS: tuple[Risk, ...] = ("compatible", "unknown", "breaking")
CHECKSUM_LENGTH = 16
UNREADABLE_KEY = "unreadable:"
CALLBACK_KEY = "callback:"


@dataclass(frozen=True)
class Migration:
    """A file of Flyway, or a change set of Liquibase.

    `key` is its identity in the tool's history table, `name` is for people, and `file` is its path
    on the class path. One that `repeats` runs again whenever its checksum has changed.
    One that `is_opaque` stands for a place or a file whose migrations the kit can't see.
    """

    key: str
    name: str
    file: str
    checksum: str
    repeats: bool = False
    # What it does, in the form that judging.py reads; "" for code.
    text: str = field(default="", repr=False)
    is_opaque: bool = False
    # The tool accepts an edit, as with Liquibase's validCheckSum.
    may_change: bool = False
    # The database, by the name in its JDBC URL; "" if it isn't known.
    vendor: str = ""
    # It runs at each start.
    always_runs: bool = False
    # The tool may skip it, because the database has its tables already.
    is_baseline: bool = False
    # The database may have tables that no migration has made.
    shares_schema: bool = False
    # A sentence for the plan, if the kit had to guess where migrations are, or has found none.
    doubt: str = ""
    # What the reader has not understood, such as "has an unclear value for nullable".
    unclear: str = ""
    # It has a condition that the kit can't evaluate: its harm counts, but nothing may rely on it.
    may_be_skipped: bool = False
    # Tells apart folders that have the same versions, such as "h2" and "mysql".
    variant: str = ""
    # A name without a schema is not in `public`.
    has_own_schema: bool = False

    @property
    def is_callback(self) -> bool:
        """True for Flyway's script for an event, such as afterMigrate.sql."""
        return self.key.startswith(CALLBACK_KEY)

    @property
    def keys(self) -> tuple[str, ...]:
        """Its key, and the one that it gets once another folder has the same version."""
        return self.key, f"{self.key}@{dirname(self.file)}"

    @property
    def is_outside(self) -> bool:
        """True for a location outside the JAR, such as filesystem:/srv/sql."""
        return self.is_opaque and ":" in self.file.partition("${")[0]


@dataclass(frozen=True)
class Judgement:
    """A migration's risk for the running release; `reason` is such as "drops loan.title"."""

    migration: Migration
    risk: Risk
    reason: str = ""


def opaque(place: str, checksum: str) -> Migration:
    """Return a placeholder for an unreadable location; it is new whenever `checksum` changes."""
    return Migration(
        f"{UNREADABLE_KEY}{place}", place, place, checksum, repeats=True, is_opaque=True
    )


def checksum_of(text: str) -> str:
    return checksum_of_parts([text])


def checksum_of_parts(parts: Iterable[str]) -> str:
    checksum = sha256()
    for part in parts:
        checksum.update(part.encode(errors="replace"))
    return checksum.hexdigest()[:CHECKSUM_LENGTH]


def with_inputs(checksum: str, inputs: str) -> str:
    """Add what makes a migration run again although its text is the same, such as a placeholder.

    It is a separate part, because the lists of earlier kits don't have it.
    """
    return f"{checksum}+{checksum_of(checksum + inputs)}"


def pending(migrations: Sequence[Migration], applied: Mapping[str, str]) -> list[Migration]:
    """Return those that will run; `applied` has the checksums of those that have run, by key."""
    return [each for each in migrations if _is_pending(each, applied_checksum(each, applied))]


def applied_checksum(migration: Migration, applied: Mapping[str, str]) -> str | None:
    return next((applied[key] for key in migration.keys if key in applied), None)


def _is_pending(migration: Migration, applied: str | None) -> bool:
    if applied is None:
        return True
    if _is_other_text(migration, applied):
        return migration.repeats
    return "+" in applied and applied != migration.checksum


def _is_other_text(migration: Migration, applied: str | None) -> bool:
    if applied is None:
        return False
    return applied.partition("+")[0] != migration.checksum.partition("+")[0]


def edited(migrations: Sequence[Migration], applied: Mapping[str, str]) -> list[Migration]:
    """Return those that have changed since they ran, which both tools refuse."""
    return [
        each
        for each in migrations
        if not (each.repeats or each.may_change)
        and _is_other_text(each, applied_checksum(each, applied))
    ]
