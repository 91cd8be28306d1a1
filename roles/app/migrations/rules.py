"""The risk of each kind of statement.

Statements are told apart by their first words, because sqlglot doesn't parse many of those that
migrations use. It parses those whose details matter.
"""

import re

from roles.app.migrations.batch import Batch
from roles.app.migrations.migration import Risk
from roles.app.migrations.queries import ROWS, apply_query
from roles.app.migrations.redefining import is_wider_view
from roles.app.migrations.statements import is_mysql, split_list, statements
from roles.app.migrations.syntax import NAME, plain
from roles.app.migrations.tables import alter_table

KIND = (
    r"(?P<kind>TABLE|(?:MATERIALIZED )?VIEW|SEQUENCE|TYPE|DOMAIN|SCHEMA|DATABASE|EXTENSION"
    r"|FUNCTION|PROCEDURE|AGGREGATE)"
)
OPTIONS = (
    r"(?:(?:GLOBAL|LOCAL|TEMP|TEMPORARY|UNLOGGED|(?:ALGORITHM|DEFINER) ?= ?\S+|SQL SECURITY \w+) )*"
)
TARGET = rf"(?:IF EXISTS )?(?:ONLY )?(?P<name>{NAME})"


def _pattern(text: str) -> re.Pattern[str]:
    return re.compile(text, re.IGNORECASE)


CREATE = _pattern(
    rf"CREATE (?P<replace>OR REPLACE )?{OPTIONS}{KIND} (?P<perhaps>IF NOT EXISTS )?(?P<name>{NAME})"
)
DROP = _pattern(rf"DROP (?:TEMPORARY )?{KIND} (?P<perhaps>IF EXISTS )?(?P<names>.+)")
ALTER_TABLE = _pattern(rf"ALTER (?:IGNORE |ONLINE )?TABLE {TARGET} ?(?P<actions>.*)")
UNIQUE_INDEX = _pattern(rf"CREATE UNIQUE INDEX .*?\bON {TARGET} ?(?:USING \w+ ?)?(?P<columns>\(.*)")
RENAME = _pattern(rf"(?:RENAME TABLES? )?(?P<name>{NAME}) TO (?P<new>{NAME})")
TRUNCATE = _pattern(r"TRUNCATE (?:TABLE )?(?P<names>.+)")
# The first one that matches applies, unless its `name` is new.
RULES: tuple[tuple[str, Risk, str], ...] = (
    (rf"INSERT (?:IGNORE )?(?:INTO )?{TARGET}.*\b(?:DO|KEY) UPDATE\b", "unknown", ROWS),
    (rf"(?:REPLACE|MERGE) (?:INTO )?{TARGET}", "unknown", ROWS),
    (rf"DELETE (?:\S+ )?FROM {TARGET}", "unknown", "deletes rows of {name}"),
    (
        r"(?:INSERT|COPY|COMMENT|GRANT|SET(?! GLOBAL)|RESET|USE|BEGIN$|START TRANSACTION"
        r"|BEGIN (?:WORK|TRANSACTION)|COMMIT|END$|ANALY[SZ]E|VACUUM|OPTIMIZE|REINDEX|REFRESH"
        r"|LOCK|UNLOCK|FLUSH|SHOW|DEALLOCATE|ALTER DEFAULT PRIVILEGES GRANT"
        r"|(?:CREATE (?:FULLTEXT |SPATIAL )?|DROP |ALTER )(?:INDEX|STATISTICS)"
        r"|CREATE (?:ROLE|USER|COLLATION|TEXT SEARCH)"
        rf"|ALTER {KIND} .* OWNER TO|ALTER SEQUENCE {NAME} OWNED BY"
        rf"|ALTER TYPE {NAME} ADD VALUE)\b",
        "compatible",
        "",
    ),
    (rf"ALTER {KIND} {TARGET}.* (?:RENAME|SET SCHEMA)\b", "breaking", "renames {name}"),
    (rf"ALTER {OPTIONS}{KIND} {TARGET}", "unknown", "changes {name}"),
    (
        rf"(?:CREATE (?:OR REPLACE )?{OPTIONS}(?:CONSTRAINT )?|DROP )(?:TRIGGER|POLICY) .*?"
        rf"\bON {TARGET}",
        "unknown",
        "changes a trigger or policy of {name}",
    ),
    (r"(?:DO|CALL|EXECUTE|PREPARE|customChange|executeCommand)\b", "unknown", "runs code"),
)
CHANGES_SCHEMA = _pattern(r"USE |SET (?:\w+ )?(?:search_path|SCHEMA)\b")
# SQL Server needs nothing between two statements.
RUNS_ON = _pattern(r" (?:(?:DROP|ALTER|TRUNCATE) (?:TABLE|VIEW)|DELETE FROM|EXEC sp_rename) ")
PLACEHOLDER = re.compile(r"\$\{([\w.:-]*)\}")


def apply_script(batch: Batch, script: str, vendor: str) -> None:
    """Tell the batch what a script does."""
    mysql, batch.last_query = is_mysql(script, vendor), ""
    if PLACEHOLDER.search(script):
        # It may stand for any earlier name.
        batch.history.distrust()
    # A placeholder mostly stands for a name. If it stands for more, no rule will match.
    script = PLACEHOLDER.sub(lambda found: re.sub(r"\W", "_", found[1]), script)
    for statement in statements(script, mysql):
        _apply(batch, statement, mysql)


def _apply(batch: Batch, statement: str, mysql: bool) -> None:
    verb = statement.partition(" ")[0].upper()
    if verb in ("UPDATE", "SELECT", "WITH"):
        apply_query(batch, statement, mysql)
        return
    batch.last_query = ""
    if CHANGES_SCHEMA.match(statement):
        batch.doubt_new()
    if RUNS_ON.search(statement) and not re.search(
        r"(?i)\b(FUNCTION|PROCEDURE|TRIGGER)\b", statement
    ):
        batch.report("unknown", "has statements without a separator")
    if found := CREATE.match(statement):
        _create(batch, found, mysql)
    elif found := DROP.match(statement) or TRUNCATE.match(statement):
        for part in split_list(found["names"]):
            target = re.match(TARGET, part, re.IGNORECASE)
            name = plain(target["name"]) if target else "something"
            if found.groupdict().get("perhaps") and _is_absent(batch, name, found["kind"]):
                batch.cleared.add(name)
            batch.report("breaking", f"{'drops' if verb == 'DROP' else 'empties'} {name}", name)
    elif found := ALTER_TABLE.match(statement):
        alter_table(batch, plain(found["name"]), found["actions"], mysql)
    elif found := UNIQUE_INDEX.match(statement):
        columns = re.split(r"(?i)\) ?(?:WHERE|INCLUDE|WITH|USING|TABLESPACE)\b", found["columns"])[
            0
        ]
        names = ", ".join(re.findall(NAME, columns))
        alter_table(batch, plain(found["name"]), f"ADD UNIQUE ({names})", mysql)
    elif verb == "RENAME" and all(pairs := [RENAME.match(each) for each in split_list(statement)]):
        for pair in filter(None, pairs):
            batch.rename(plain(pair["name"]), plain(pair["new"]))
    else:
        for pattern, risk, reason in RULES:
            if found := re.match(pattern, statement, re.IGNORECASE):
                name = plain(found.groupdict().get("name") or "")
                if risk != "compatible":
                    batch.report(risk, reason.format(name=name), name)
                return
        batch.report("unknown", "has a statement that the kit doesn't know")


def _is_absent(batch: Batch, name: str, kind: str) -> bool:
    # Schemas, extensions and the sequences of serial columns can exist without being named.
    is_named = kind.upper() in (
        "TABLE",
        "VIEW",
        "MATERIALIZED VIEW",
        "FUNCTION",
        "PROCEDURE",
        "TYPE",
    )
    return is_named and "." not in name and batch.history.lacks(name)


def _create(batch: Batch, found: re.Match[str], mysql: bool) -> None:
    name, kind = plain(found["name"]), found["kind"].upper()
    if kind in ("SCHEMA", "DATABASE", "EXTENSION"):
        # An old table may have the same name.
        return
    if name in batch.cleared:
        batch.restore(name)
    if kind == "VIEW" and is_wider_view(next(batch.history.about(name), ""), found.string, mysql):
        batch.restore(name)
    elif (found["perhaps"] or found["replace"]) and _is_absent(batch, name, kind):
        batch.new.add(name)
    elif found["perhaps"]:
        batch.perhaps_new.update([] if batch.history.mentions(name) else [name])
    elif not found["replace"]:
        batch.create(name, kind == "TABLE")
    elif kind == "TABLE":
        batch.report("breaking", f"replaces {name}", name)
    # PostgreSQL refuses a view that lacks a column of the one that it replaces.
    elif mysql or kind != "VIEW":
        batch.report("unknown", f"may replace {name}", name)
