"""Tracks the database objects that pending migrations create, and collects the risks found.

A risk is a way in which a migration may break the running release, which keeps using the database
while the new release migrates it. A risk has the level "breaking", or "unknown" if the analysis
can't tell whether the change is harmful.
"""

from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace

from session_cluster.features.migrations.analysis.history import MigrationHistory
from session_cluster.features.migrations.analysis.migration import RISKS, Risk

LONGEST_REASON = 100


@dataclass
class NewColumn:
    """A column added to an existing table. The running release's INSERTs omit this column."""

    is_required: bool
    has_default: bool
    # The index of the migration that last set `is_required` or `has_default`.
    changed_by: int
    # Whether the column may have existed already, for example if it was added with IF NOT EXISTS.
    may_be_old: bool = False
    # Whether a migration has updated the column's values or changed its default. The existing rows
    # may then satisfy a new constraint that the default violates. For example:
    #
    # 1. A migration adds the column `price` with DEFAULT 0, and updates all rows to real prices.
    # 2. The migration adds CHECK (price > 0). All existing rows pass, so the migration succeeds.
    # 3. The running release inserts a row without a price. The default 0 fails the check.
    is_filled: bool = False

    @property
    def fails_inserts(self) -> bool:
        return self.is_required and not self.has_default


class Batch:
    """The state of the analysis while it goes through the pending migrations of one release.

    `new` has the tables, views and other objects that these migrations create, which the running
    release can't be using. `possibly_new` has the objects that may have existed already, such as
    tables created with IF NOT EXISTS. `current` is the index of the migration being analysed.
    """

    def __init__(self, history: MigrationHistory) -> None:
        self.history, self.current = history, 0
        # The table and columns of each dropped unique constraint. The running release still
        # satisfies these constraints, so adding one back is harmless.
        self.dropped_uniques: list[tuple[str, set[str]]] = []
        # The previous statement, kept so that a repeated statement isn't parsed again. It is ""
        # unless the previous statement was a query (SELECT, UPDATE or WITH).
        self.last_query = ""
        self.new: set[str] = set()
        # The targets of DROP ... IF EXISTS that probably never existed, because no applied
        # migration mentions them. Migrations often have such a DROP as a precaution before a
        # CREATE. If the CREATE follows in the same migration, the risk of the DROP is withdrawn.
        self.cleared: set[str] = set()
        self.possibly_new: set[str] = set()
        # Temporary tables. Each may shadow an existing table of the same name until it is dropped.
        self.temporary: set[str] = set()
        self.columns: dict[tuple[str, str], NewColumn] = {}
        self._found: dict[int, list[tuple[Risk, str]]] = defaultdict(list)

    def report(self, risk: Risk, reason: str, about: str = "") -> None:
        """Record a risk for the current migration. `about` names the affected object, if any.

        Every risk to an object in `new` is ignored. For an object in `possibly_new`, only risks of
        the level "unknown" are ignored.
        """
        if about not in self.new and not (risk == "unknown" and about in self.possibly_new):
            self._found[self.current].append((risk, reason))

    def forget_new_objects(self) -> None:
        """Treat the objects and columns created so far as if the running release may use them."""
        self.new.clear()
        self.possibly_new.clear()
        for column in self.columns.values():
            column.may_be_old = True

    def switch_schema(self, schema: str) -> None:
        """Switch the schema, and forget the tracked names, which may now mean other objects."""
        self._report_required_columns()
        self.columns.clear()
        self.cleared.clear()
        self.dropped_uniques.clear()
        self.forget_new_objects()
        self.history.schema, self.last_query = schema, ""

    @contextmanager
    def conditionally(self) -> Iterator[None]:
        """Wrap the analysis of statements that the migration tool may skip.

        The statements may be executed, so their risks are recorded. The statements may also be
        skipped, so any effect that would lower a risk is discarded when the `with` block ends. For
        example, a created object is removed from `new`, and an added column default is ignored.
        """
        new = set(self.new)
        columns = {key: replace(column) for key, column in self.columns.items()}
        yield
        created = self.new - new
        self.new -= created
        self.possibly_new.update(name for name in created if not self.history.may_have(name))
        for key in self.columns.keys() - columns.keys():
            self.columns[key].may_be_old = not self.history.lacks_column(*key)
        for key, before in columns.items():
            if before.fails_inserts:
                self.columns[key] = before
            elif key in self.columns and not before.has_default:
                self.columns[key].has_default = False

    def restore(self, name: str) -> None:
        """Withdraw the risk "drops NAME" from the current migration, which recreates the object."""
        found = self._found[self.current]
        found[:] = [each for each in found if each != ("breaking", f"drops {name}")]

    def rename(self, old: str, new: str) -> None:
        self.report("breaking", f"renames {old}", old)
        if old in self.new:
            self.new.remove(old)
            self.new.add(new)

    def create(self, name: str, is_table: bool, identity: str) -> None:
        """Record that a migration creates an object, such as the view with the `name` "loans".

        `identity` is the object's key in `self.new`, such as "view loans".
        """
        dropped = ("breaking", f"drops {name}")
        # After DROP VIEW and then CREATE VIEW, the running release may still work with the view. So
        # lower the risk of the DROP to "unknown". Tables are excluded, because their rows are lost.
        if not is_table:
            for found in self._found.values():
                found[:] = [
                    ("unknown", f"replaces {name}") if each == dropped else each for each in found
                ]
        self.new.add(identity)

    def verdicts(self, count: int) -> list[tuple[Risk, str]]:
        """Return each migration's greatest risk, with the first reason for it."""
        # New NOT NULL columns are checked only at the end, because a later statement may add or
        # drop a column's default.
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
