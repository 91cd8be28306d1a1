"""Write a change of Liquibase as SQL, as exactly as its judgement needs."""

import re

from roles.app.migrations.changelog import Node

ALTER = "ALTER TABLE {tableName} "
# The changes that do no harm, whatever they are about.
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
    # Its defaultNullValue fills the rows that exist, but is no default for new ones.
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


def as_sql(change: Node) -> str:
    """Return statements; a change that isn't known becomes its name, which is no SQL."""
    columns = change.all("column")
    names = [_names(column["name"]) for column in columns]
    match change.tag:
        case "sql" | "sqlFile" | "createProcedure":
            script = change["body"] or change["sql"] or change["procedureText"]
            script = script or change["procedureBody"]
            delimiter = change["endDelimiter"].replace("\\n", "").replace("\\", "").strip()
            if delimiter in ("", "$$"):
                return script
            # Semicolons go on separating, because one piece may have several statements.
            return re.sub(rf"(?m)(?<!\*){re.escape(delimiter)}[ \t]*$", ";", script)
        case "addColumn":
            return _filled(ALTER, change) + ", ".join(map(_added, columns))
        case "addDefaultValue" if not _has_default(change):
            return _filled(TEMPLATES["dropDefaultValue"], change)
        case "createTable":
            # Later migrations look for these names.
            return f"{_filled('CREATE TABLE {tableName}', change)} ({', '.join(names)})"
        case "dropColumn":
            dropped = names or [_names(change["columnName"])]
            return _filled(ALTER, change) + ", ".join(f"DROP COLUMN {name}" for name in dropped)
        case "createIndex" if change.is_true("unique"):
            return f"{_filled(ALTER, change)}ADD UNIQUE ({', '.join(names)})"
        case "createView":
            verb = "CREATE OR REPLACE" if change.is_true("replaceIfExists") else "CREATE"
            return _filled(verb + " VIEW {viewName}", change)
        case "modifySql" if change.children == change.all("append"):
            # Such as ENGINE InnoDB.
            return ""
        case "update":
            where = change["where"] or "".join(each["body"] for each in change.all("where"))
            assignments = ", ".join(f"{name} = 0" for name in names)
            update = f"{_filled('UPDATE {tableName}', change)} SET {assignments}"
            return f"{update} WHERE {where}" if where else update
    if change.tag in TEMPLATES:
        return _filled(TEMPLATES[change.tag], change)
    return "" if change.tag in HARMLESS else change.tag


def _has_default(node: Node) -> bool:
    values = (value for name, value in node.values.items() if name.startswith("defaultvalue"))
    return any(value.strip().lower() != "null" for value in values)


def _added(column: Node) -> str:
    rules = Node("", {k: v for each in column.all("constraints") for k, v in each.values.items()})
    is_required = rules["nullable"].lower() == "false" or rules.is_true("primaryKey")
    has_default = (
        _has_default(column)
        or column.is_true("autoIncrement")
        or "serial" in column["type"].lower()
    )
    # Liquibase's types depend on the database. No other type counts as wider than this one.
    return f"ADD COLUMN {_names(column['name'])} json" + (
        " NOT NULL" * is_required + " DEFAULT 0" * has_default + " UNIQUE" * rules.is_true("unique")
    )


def _filled(template: str, change: Node) -> str:
    def name(found: re.Match[str]) -> str:
        schema = change["schemaName"] or change["baseTableSchemaName"]
        is_qualified = schema and "column" not in found[1].lower()
        return (f"{_names(schema)}." if is_qualified else "") + _names(change[found[1]])

    return re.sub(r"\{(\w+)\}", name, template)


def _names(names: str) -> str:
    """Quote names, because they may be keywords."""
    return ", ".join(f"`{name.strip().replace('`', '')}`" for name in names.split(","))
