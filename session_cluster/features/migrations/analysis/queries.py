"""Checks whether a migration's UPDATE, SELECT or WITH statement may break the running release."""

import re

from sqlglot import exp

from session_cluster.features.migrations.analysis.batch import Batch
from session_cluster.features.migrations.analysis.syntax import parse, plain

ROWS = "changes rows of {name}"
MYSQL_STRING = re.compile(r'= ?"(?:[^"\\]|\\.)*+"')
HARMLESS_FUNCTIONS = (
    *("setval", "nextval", "currval", "set_config", "pg_get_serial_sequence"),
    *("last_insert_id", "now", "sysdate", "unix_timestamp", "uuid_short", "uuid_to_bin"),
)


def apply_query(batch: Batch, statement: str, mysql: bool) -> None:
    """Record a statement's risks in `batch`, which holds the analysis of the pending migrations.

    An UPDATE counts as harmless if it only writes to columns that these migrations add, or only
    replaces NULL values.
    """
    # Replace numbers and MySQL's double-quoted strings with fixed values. Consecutive UPDATEs that
    # differ only in these values then become identical, so only the first needs to be parsed.
    statement = re.sub(r"\b\d+\b", "0", MYSQL_STRING.sub("= ''", statement) if mysql else statement)
    if statement == batch.last_query:
        return
    tree, batch.last_query = parse(statement, mysql), statement
    if tree is None:
        batch.report("unknown", "has a query that the kit can't parse")
        return
    if isinstance(tree, exp.Query) and any(
        call.name.lower() not in HARMLESS_FUNCTIONS for call in tree.find_all(exp.Anonymous)
    ):
        batch.report("unknown", "calls a function")
    for insert in tree.find_all(exp.Insert):
        conflict, into = insert.args.get("conflict"), insert.this.find(exp.Table) or insert
        if conflict and conflict.expressions:
            batch.report("unknown", ROWS.format(name=_name(into)), _name(into))
    for change in tree.find_all(exp.Update, exp.Delete, exp.Merge):
        tables = {each.alias_or_name.lower(): each for each in change.this.find_all(exp.Table)}
        where = change.args.get("where")
        for assignment in change.expressions or [change]:
            column = assignment.this if isinstance(assignment.this, exp.Column) else exp.column("?")
            target = tables.get(column.table.lower(), change.this)
            table, name = _name(target), plain(column.name)
            if new := batch.columns.get((table, name)):
                new.is_filled = True
            if (not new or new.may_be_old) and not _selects_only_nulls(name, where):
                batch.report("unknown", ROWS.format(name=table), table)


def _name(table: exp.Expr) -> str:
    return plain(".".join(filter(None, (table.text("catalog"), table.text("db"), table.name))))


def _selects_only_nulls(column: str, where: exp.Expr | None) -> bool:
    """Return whether a condition only chooses rows in which a column is NULL."""
    condition = where.this.unnest() if where else None
    return any(
        isinstance(part, exp.Is)
        and isinstance(part.expression, exp.Null)
        and not part.args.get("negate")
        and plain(part.this.name) == column
        for part in (condition.flatten() if isinstance(condition, exp.And) else [condition])
    )
