"""Tracks the objects that a release's migrations create, and their risks."""

from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace

from roles.app.migrations.history import History
from roles.app.migrations.migration import RISKS, Risk

LONGEST_REASON = 100


@dataclass
class NewColumn:
    """A new column of an old table. The running release's rows don't name it."""

    is_required: bool
    has_default: bool
    # The number of the migration that decided this.
    changed_by: int
    # It was added with IF NOT EXISTS.
    may_be_old: bool = False
    # Existing rows have got other values, so they no longer show that its default is valid.
    is_filled: bool = False

    @property
    def fails_inserts(self) -> bool:
        return self.is_required and not self.has_default


class Batch:
    """`new` has the tables, views and so on that the running release can't know.

    Those that are `perhaps_new` were created with IF NOT EXISTS.
    """

    def __init__(self, history: History) -> None:
        self.history, self.current = history, 0
        # The tables and columns of unique constraints that the running release obeys.
        self.dropped_uniques: list[tuple[str, set[str]]] = []
        # The last statement, if it was a query.
        self.last_query = ""
        self.new: set[str] = set()
        # Dropped with IF EXISTS, and unknown to the history: a habit, if they are created next.
        self.cleared: set[str] = set()
        self.perhaps_new: set[str] = set()
        # These hide an old table of the same name, until they are dropped.
        self.temporary: set[str] = set()
        self.columns: dict[tuple[str, str], NewColumn] = {}
        self._found: dict[int, list[tuple[Risk, str]]] = defaultdict(list)

    def report(self, risk: Risk, reason: str, about: str = "") -> None:
        """Note a risk, unless it is `about` something new."""
        if about not in self.new and not (risk == "unknown" and about in self.perhaps_new):
            self._found[self.current].append((risk, reason))

    def doubt_new(self) -> None:
        """From now on, the names of what is new may mean something old."""
        self.new.clear()
        self.perhaps_new.clear()
        for column in self.columns.values():
            column.may_be_old = True

    def switch_schema(self, schema: str) -> None:
        """From now on, each name may mean another object."""
        self._report_required_columns()
        self.columns.clear()
        self.cleared.clear()
        self.dropped_uniques.clear()
        self.doubt_new()
        self.history.schema, self.last_query = schema, ""

    @contextmanager
    def perhaps_skipped(self) -> Iterator[None]:
        """Keep the harm of the statements within, but don't rely on what they create or cure."""
        new = set(self.new)
        columns = {key: replace(column) for key, column in self.columns.items()}
        yield
        created = self.new - new
        self.new -= created
        self.perhaps_new.update(name for name in created if not self.history.may_have(name))
        for key in self.columns.keys() - columns.keys():
            self.columns[key].may_be_old = not self.history.lacks_column(*key)
        for key, before in columns.items():
            if before.fails_inserts:
                self.columns[key] = before
            elif key in self.columns and not before.has_default:
                self.columns[key].has_default = False

    def restore(self, name: str) -> None:
        """Note that something which this migration may have dropped is back, with all it had."""
        found = self._found[self.current]
        found[:] = [each for each in found if each != ("breaking", f"drops {name}")]

    def rename(self, old: str, new: str) -> None:
        self.report("breaking", f"renames {old}", old)
        if old in self.new:
            self.new.remove(old)
            self.new.add(new)

    def create(self, name: str, is_table: bool, identity: str) -> None:
        """Note something new. A view or a routine that has just been dropped may be as before."""
        dropped = ("breaking", f"drops {name}")
        if not is_table:
            for found in self._found.values():
                found[:] = [
                    ("unknown", f"replaces {name}") if each == dropped else each for each in found
                ]
        self.new.add(identity)

    def verdicts(self, count: int) -> list[tuple[Risk, str]]:
        """Return each migration's greatest risk, with the first reason for it."""
        # Only the end counts: a default may be added or dropped by a later statement.
        self._report_required_columns()
        return [_worst(self._found[number]) for number in range(count)]

    def _report_required_columns(self) -> None:
        for (table, name), column in self.columns.items():
            if column.fails_inserts:
                reason = f"adds {table}.{name} as NOT NULL without a default"
                self._found[column.changed_by].append(("breaking", reason))


def _worst(found: list[tuple[Risk, str]]) -> tuple[Risk, str]:
    if not found:
        return "compatible", ""
    risk, reason = max(found, key=lambda each: RISKS.index(each[0]))
    others = len({each for each in found if each[0] == risk}) - 1
    reason = "".join(filter(str.isprintable, reason[:LONGEST_REASON]))
    return risk, f"{reason}, and {others} more" if others else reason
