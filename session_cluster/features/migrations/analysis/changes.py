"""Translates Liquibase changes into SQL, so that rules.py can rate them like SQL migrations.

rules.py rates the risk that a migration breaks the running release. The generated SQL is never
executed, and has only the details that affect this risk.
"""

import re
from collections.abc import Iterator

from roles.app.configuration import boolean
from session_cluster.features.migrations.analysis.changelog import Node

ALTER = "ALTER TABLE {tableName} "
# The change types that are compatible with the running release, whichever object they affect.
HARMLESS = (
    *("addAutoIncrement", "createIndex", "dropAllForeignKeyConstraints", "dropCheckConstraint"),
    *("dropForeignKeyConstraint", "dropIndex", "dropPrimaryKey", "dropUniqueConstraint", "empty"),
    *("insert", "loadData", "output", "setColumnRemarks", "setTableRemarks", "tagDatabase"),
)
TEMPLATES = {
    "addDefaultValue": ALTER + "ALTER COLUMN {columnName} SET DEFAULT 0",
    "addForeignKeyConstraint": (
        "ALTER TABLE {baseTableName} ADD FOREIGN KEY ({baseColumnNames}) REFERENCES other"
    ),
    # The attribute defaultNullValue is ignored, because it only fills existing rows, and doesn't
    # give new rows a default.
    "addNotNullConstraint": ALTER + "ALTER COLUMN {columnName} SET NOT NULL",
    "addPrimaryKey": ALTER + "ADD PRIMARY KEY ({columnNames})",
    "addUniqueConstraint": ALTER + "ADD UNIQUE ({columnNames})",
    "alterSequence": "ALTER SEQUENCE {sequenceName} RESTART",
    "createSequence": "CREATE SEQUENCE {sequenceName}",
    "delete": "DELETE FROM {tableName}",
    "dropDefaultValue": ALTER + "ALTER COLUMN {columnName} DROP DEFAULT",
    "dropNotNullConstraint": ALTER + "ALTER COLUMN {columnName} DROP NOT NULL",
    "dropProcedure": "DROP PROCEDURE {procedureName}",
    "dropSequence": "DROP SEQUENCE {sequenceName}",
    "dropTable": "DROP TABLE {tableName}",
    "dropView": "DROP VIEW {viewName}",
    "loadUpdateData": "MERGE INTO {tableName}",
    "mergeColumns": ALTER + "DROP COLUMN {column1Name}, DROP COLUMN {column2Name}",
    "modifyDataType": ALTER + "ALTER COLUMN {columnName} TYPE text",
    "renameColumn": ALTER + "RENAME COLUMN {oldColumnName} TO {newColumnName}",
    "renameSequence": "ALTER SEQUENCE {oldSequenceName} RENAME TO {newSequenceName}",
    "renameTable": "ALTER TABLE {oldTableName} RENAME TO {newTableName}",
    "renameView": "ALTER VIEW {oldViewName} RENAME TO {newViewName}",
}
# The boolean attributes that affect what a change does.
FLAGS = ("nullable", "primaryKey", "unique", "replaceIfExists", "fullDefinition")
# The attributes that hold SQL.
SCRIPTS = ("body", "sql", "selectquery", "proceduretext", "procedurebody")
SCRIPT_CHANGES = ("sql", "sqlFile", "createProcedure")
# The child elements that the kit understands in addColumn, update and the SCRIPT_CHANGES.
PARTS = ("column", "constraints", "comment", "where", "whereParams", "param")
TABLE_OPTIONS = re.compile(
    r"(?i)(?:[\s,]*+(?:DEFAULT )?(?:ENGINE|CHARSET|CHARACTER SET|COLLATE|ALGORITHM|LOCK|ROW_FORMAT"
    r"|TABLESPACE|AFTER)[\s=]++\w++)*+[\s;]*"
)


def unclear_parts(changes: list[Node]) -> Iterator[str]:
    """Yield a description of each detail that `as_sql` omits, but that may affect the risk."""
    only_creates = all(each.tag in ("createTable", "createIndex", "modifySql") for each in changes)
    for change in changes:
        if change.tag == "modifySql":
            for text in (each["value"] for each in change.all("append")):
                is_one_statement = not re.search(r";\s*\S|\$\{", text)
                if not (TABLE_OPTIONS.fullmatch(text) or (only_creates and is_one_statement)):
                    yield "appends to the SQL of its changes"
        elif change.tag == "createIndex" or change.tag not in (*HARMLESS, "createTable"):
            yield from _unclear_parts_of(change)


def _unclear_parts_of(change: Node) -> Iterator[str]:
    is_judged_by_parts = change.tag in ("addColumn", "update", *SCRIPT_CHANGES)
    for node in change.walk():
        if node.is_malformed or (
            is_judged_by_parts and node is not change and node.tag not in PARTS
        ):
            yield f"has a part that the kit can't read ({node.tag})"
        for name in FLAGS:
            if node[name] and boolean(node[name]) is None:
                yield f"has an unclear value for {name}"
        if node["checkConstraint"]:
            yield f"adds a constraint to {change['tableName']}"
        needs_default = node.tag == "addDefaultValue" or _is_required(node)
        if needs_default and any(each.startswith("${") for each in _defaults(node)):
            yield "has an unclear default"
    if change.tag in SCRIPT_CHANGES and not change.values.keys() & SCRIPTS:
        yield f"has a part that the kit can't read ({change.tag})"


def as_sql(change: Node) -> str:
    """Return the SQL for a change.

    For an unknown change type, return the type's name, which rules.py rates as an unknown risk.
    """
    columns = change.all("column")
    names = [_names(column["name"]) for column in columns]
    match change.tag:
        case "sql" | "sqlFile" | "createProcedure":
            script = change["body"] or change["sql"] or change["procedureText"]
            script = script or change["procedureBody"]
            if change.is_true("replaceIfExists"):
                script = re.sub(
                    r"(?i)\bCREATE\s+(?!\s|OR\b)", "CREATE OR REPLACE ", script, count=1
                )
            delimiter = change["endDelimiter"].replace("\\n", "").replace("\\", "").strip()
            if delimiter in ("", "$$"):
                return script
            # Replace the custom endDelimiter, such as GO, with a semicolon. Existing semicolons
            # still separate statements, so "A; B GO" is rated as the two statements A and B.
            return re.sub(rf"(?m)(?<!\*){re.escape(delimiter)}[ \t]*$", ";", script)
        case "addColumn":
            return _fill_template(ALTER, change) + ", ".join(map(_add_column_clause, columns))
        case "addDefaultValue" if not _has_default(change):
            return _fill_template(TEMPLATES["dropDefaultValue"], change)
        case "createTable":
            # List the column names, because the analysis of later migrations looks them up.
            return f"{_fill_template('CREATE TABLE {tableName}', change)} ({', '.join(names)})"
        case "dropColumn":
            dropped = names or [_names(change["columnName"])]
            return _fill_template(ALTER, change) + ", ".join(
                f"DROP COLUMN {name}" for name in dropped
            )
        case "createIndex" if change.is_true("unique"):
            return f"{_fill_template(ALTER, change)}ADD UNIQUE ({', '.join(names)})"
        case "createView" if change.is_true("fullDefinition") and not change.is_true(
            "replaceIfExists"
        ):
            return change["body"] or change["selectQuery"]
        case "createView":
            verb = "CREATE OR REPLACE" if change.is_true("replaceIfExists") else "CREATE"
            return _fill_template(verb + " VIEW {viewName}", change)
        case "modifySql" if change.children == change.all("append"):
            # Ignore appended text such as ENGINE InnoDB. `unclear_parts` reports risky additions.
            return ""
        case "update":
            where = change["where"] or "".join(each["body"] for each in change.all("where"))
            assignments = ", ".join(f"{name} = 0" for name in names)
            update = f"{_fill_template('UPDATE {tableName}', change)} SET {assignments}"
            return f"{update} WHERE {where}" if where else update
    if change.tag in TEMPLATES:
        return _fill_template(TEMPLATES[change.tag], change)
    return "" if change.tag in HARMLESS else change.tag


def _defaults(node: Node) -> list[str]:
    kinds = ("Numeric", "Boolean", "Date", "Computed", "SequenceNext")
    values = [node[f"defaultValue{kind}"] for kind in kinds if node[f"defaultValue{kind}"]]
    # An empty defaultValue counts as a default (the empty string), whereas an empty
    # defaultValueNumeric, defaultValueDate or similar attribute doesn't.
    return [*values, node["defaultValue"]] if "defaultvalue" in node.values else values


def _has_default(node: Node) -> bool:
    return any(value.strip("() ").lower() != "null" for value in _defaults(node))


def _is_required(column: Node) -> bool:
    # Liquibase copies any text after the type name into the SQL, so `type` may hold constraints.
    if re.search(r"(?i)\b(NOT\s+NULL|PRIMARY\s+KEY)\b", column["type"]):
        return True
    rules = (column, *column.all("constraints"))
    return any(each.is_false("nullable") or each.is_true("primaryKey") for each in rules)


def _add_column_clause(column: Node) -> str:
    has_default = (
        _has_default(column)
        or column.is_true("autoIncrement")
        or re.search(
            r"(?i)serial|\b(DEFAULT(?!\s+NULL)|GENERATED|AUTO_INCREMENT)\b", column["type"]
        )
    )
    # The column's real SQL type depends on the database, so json is a placeholder. With json, the
    # kit rates a later change of the column's type as risky. With int as the placeholder, a change
    # to bigint would look harmless, even if the column really held text.
    parts = [f"ADD COLUMN {_names(column['name'])} json"]
    if _is_required(column):
        parts.append("NOT NULL")
    if has_default:
        parts.append("DEFAULT 0")
    if any(each.is_true("unique") for each in column.all("constraints")):
        parts.append("UNIQUE")
    return " ".join(parts)


def _fill_template(template: str, change: Node) -> str:
    def name(found: re.Match[str]) -> str:
        schema = change["schemaName"] or change["baseTableSchemaName"]
        schema = schema or change["catalogName"] or change["baseTableCatalogName"]
        is_qualified = schema and "column" not in found[1].lower()
        return (f"{_names(schema)}." if is_qualified else "") + _names(change[found[1]])

    return re.sub(r"\{(\w+)\}", name, template)


def _names(names: str) -> str:
    """Quote each name in a comma-separated list, because a name may be an SQL keyword."""
    return ", ".join(f"`{name.strip().replace('`', '')}`" for name in names.split(","))
