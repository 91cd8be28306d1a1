"""Decides whether a new definition of a column or view is backward compatible with the old one."""

from sqlglot import exp

from session_cluster.features.migrations.analysis.syntax import parse, plain

# Families of MySQL types. Each type can hold all values of the types before it in its family.
WIDER = (
    ("SMALLINT", "MEDIUMINT", "INT", "BIGINT"),
    ("USMALLINT", "UMEDIUMINT", "UINT", "UBIGINT"),
    ("VARCHAR", "TEXT", "MEDIUMTEXT", "LONGTEXT"),
    ("BLOB", "MEDIUMBLOB", "LONGBLOB"),
)
EXACT_MATCH_TYPES = {"CHAR", "DATE", "DATETIME", "DECIMAL", "DOUBLE", "TINYINT", "BOOLEAN"}


def is_wider_column(old_definition: str, new: exp.ColumnDef) -> bool:
    """Return whether a column still accepts all previous values after a MySQL MODIFY statement.

    The column's attributes, such as DEFAULT, are compared as well as its type. MySQL drops every
    attribute that the MODIFY statement doesn't repeat.
    """
    tree = parse(f"ALTER TABLE t ADD COLUMN {old_definition}", True)
    old = tree.find(exp.ColumnDef) if tree else None
    if not (old and old.kind and new.kind) or plain(old.name) != plain(new.name):
        return False
    before, after = _rules(old), _rules(new)
    keeps_rules = before - after <= {"NOT NULL"} and all("DEFAULT" in e for e in after - before)
    return keeps_rules and _is_wider(old.kind, new.kind)


def _rules(column: exp.ColumnDef) -> set[str]:
    return {each.sql("mysql") for each in column.constraints} - {
        "NULL",
        "DEFAULT NULL",
        "COMMENT ''",
    }


def _is_wider(old: exp.DataType, new: exp.DataType) -> bool:
    before, after = old.this.name, new.this.name
    if before == after == "VARCHAR":
        sizes = [int(e.name) for e in (*old.expressions, *new.expressions) if e.name.isdecimal()]
        return len(sizes) == 2 and sizes[0] <= sizes[1]
    if before in EXACT_MATCH_TYPES:
        return old == new
    return any(after in types[types.index(before) :] for types in WIDER if before in types)


def is_wider_view(old_statement: str, new_statement: str, mysql: bool) -> bool:
    """Return whether a view's new definition only appends columns to the old definition."""
    old, new = (parse(each, mysql) if each else None for each in (old_statement, new_statement))
    if not (isinstance(old, exp.Create) and isinstance(new, exp.Create)) or old.this != new.this:
        return False
    # Return False for a view with string literals. statements.py has already replaced every literal
    # with '', so a changed literal would go unnoticed.
    if not isinstance(new.expression, exp.Select) or not old.expression or "''" in old_statement:
        return False
    shortened = new.expression.copy()
    shortened.set("expressions", shortened.expressions[: len(old.expression.expressions)])
    return bool(shortened == old.expression) and not shortened.args.get("distinct")
