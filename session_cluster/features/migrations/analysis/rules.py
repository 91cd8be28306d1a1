"""Rates the risk that a migration's SQL statements break the running release.

Statements are classified by their first words, because sqlglot can't parse many statements that
migrations use. sqlglot is used only where the details of a statement matter.

The results go into a `Batch`, which collects the risks of all pending migrations. The batch ignores
risks to objects that these migrations create, because the running release can't be using them.
"""

import re

from session_cluster.features.migrations.analysis.batch import Batch
from session_cluster.features.migrations.analysis.migration import Migration, Risk
from session_cluster.features.migrations.analysis.queries import ROWS, apply_query
from session_cluster.features.migrations.analysis.redefining import is_wider_view
from session_cluster.features.migrations.analysis.statements import (
    DEFAULT_SCHEMA,
    UNKNOWN_SCHEMA,
    is_mysql,
    split_list,
    statements_and_switches,
)
from session_cluster.features.migrations.analysis.syntax import NAME, plain
from session_cluster.features.migrations.analysis.tables import alter_table
from session_cluster.features.migrations.analysis.values import PLACEHOLDER, placeholders_as_names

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
# Each rule is a pattern, a risk and a reason. The first matching rule applies. The pattern's `name`
# group captures the affected object.
RULES: tuple[tuple[str, Risk, str], ...] = (
    (rf"INSERT (?:IGNORE )?(?:INTO )?{TARGET}.*\b(?:DO|KEY) UPDATE\b", "unknown", ROWS),
    (rf"(?:REPLACE|MERGE|INSERT OR REPLACE|INSERT OVERWRITE) (?:INTO )?{TARGET}", "unknown", ROWS),
    (
        rf"DELETE (?:\S+ FROM .*(?: JOIN |,)|FROM {NAME} ?,)",
        "unknown",
        "deletes rows of joined tables",
    ),
    (
        r"SET (?:.*, ?)?(?:@@)?(?:GLOBAL|PERSIST|PERSIST_ONLY|PASSWORD|DEFAULT ROLE)\b"
        r"|RESET (?:MASTER|BINARY|REPLICA|SLAVE|PERSIST)\b",
        "unknown",
        "changes a setting of the server",
    ),
    (r"SET STATEMENT\b|COPY .* PROGRAM ''|ANALY[SZ]E (?:UPDATE|DELETE)\b", "unknown", "runs code"),
    (rf"DELETE (?:\S+ )?FROM {TARGET}", "unknown", "deletes rows of {name}"),
    (
        r"(?:INSERT|COPY|COMMENT|GRANT|SET|RESET|USE|BEGIN$|START TRANSACTION"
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
# Matches a second statement inside a statement. SQL Server needs no separator between statements,
# and PostgreSQL allows some statements to be nested.
EMBEDDED_STATEMENT = _pattern(
    r"[ (](?:(?:DROP|ALTER|TRUNCATE|RENAME) (?:TABLE|VIEW)|DELETE FROM|EXEC sp_rename"
    rf"|(?<!ON )UPDATE {NAME}(?: AS)?(?: \w+)? SET) |; ?\w"
)
HAS_BODY = _pattern(
    rf"(?:CREATE|ALTER) (?:OR \w+ )?{OPTIONS}(?:CONSTRAINT )?(?:FUNCTION|PROCEDURE|TRIGGER)\b"
)
CONTAINERS = ("SCHEMA", "DATABASE", "EXTENSION")
ROUTINES = ("FUNCTION", "PROCEDURE", "AGGREGATE")
TEMPORARY = _pattern(r"CREATE (?:\w+ )?TEMP(?:ORARY)? ")
SETS_VARIABLE = _pattern(r"SET @\w+ ?:?=(?P<value>.*\(.*)")
CHANGES_ESCAPES = _pattern(
    r"NO_BACKSLASH_ESCAPES|standard_conforming_strings\W+(?:TO\W+)?(?:off|false|no|0)"
)
PUBLIC = _pattern(r"""(?<![\w.])["`]?public["`]? ?\.""")


def apply_script(batch: Batch, migration: Migration) -> None:
    """Record the effects and risks of a migration's SQL in the batch."""
    script = migration.text
    mysql, batch.last_query = is_mysql(script, migration.vendor), ""
    if PLACEHOLDER.search(script):
        # The analysis normally assumes that an object doesn't exist if no applied migration
        # mentions its name. Turn that assumption off, because an unresolved ${placeholder} could
        # stand for the name of any existing object.
        batch.history.distrust()
    if "\\'" in script and CHANGES_ESCAPES.search(script):
        batch.report("unknown", "changes how strings are read")
    has_switched = False
    for statement, switch in statements_and_switches(placeholders_as_names(script), mysql):
        if migration.has_own_schema or batch.history.schema != DEFAULT_SCHEMA:
            # The current schema is not `public`, so "public.loan" and "loan" are different tables.
            # `plain` later strips the prefix "public.", which would turn "public.loan" into "loan".
            # Double the prefix, so that one copy remains.
            statement = PUBLIC.sub("public.public.", statement)
        _apply(batch, statement, mysql)
        if switch is not None:
            leaves_own_schema = migration.has_own_schema and switch == DEFAULT_SCHEMA
            batch.switch_schema(UNKNOWN_SCHEMA if leaves_own_schema else switch)
            has_switched = True
    if has_switched and batch.history.schema != DEFAULT_SCHEMA:
        # The migration ends outside the default schema. The next migration may or may not inherit
        # that schema, depending on the tool and the database. So treat the schema as unknown.
        batch.switch_schema(UNKNOWN_SCHEMA)


def _apply(batch: Batch, statement: str, mysql: bool) -> None:
    verb = statement.partition(" ")[0].upper()
    if verb in ("UPDATE", "SELECT", "WITH"):
        apply_query(batch, statement, mysql)
        return
    batch.last_query = ""
    if found := SETS_VARIABLE.match(statement):
        apply_query(batch, f"SELECT {found['value']}", mysql)
    if EMBEDDED_STATEMENT.search(statement) and not HAS_BODY.match(statement):
        batch.report("unknown", "has statements without a separator")
    if found := CREATE.match(statement):
        _create(batch, found, mysql)
    elif found := DROP.match(statement) or TRUNCATE.match(statement):
        _drop_or_empty(batch, found, verb)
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
                    about = _identity(name, found.groupdict().get("kind", ""))
                    batch.report(risk, reason.format(name=name), about)
                return
        batch.report("unknown", "has a statement that the kit doesn't know")


def _identity(name: str, kind: str) -> str:
    """Return the key under which the batch tracks an object. A table's key is its bare name."""
    if kind.upper() in ROUTINES:
        # A new function "loan" must not make the batch treat an existing table "loan" as new.
        return f"routine {name}"
    # Views get a prefix too. Suppose that a migration creates the view "overdue", then runs DELETE
    # FROM overdue. This deletes rows of an existing table. Without the prefix, the batch would take
    # "overdue" for a new table and ignore the DELETE.
    return f"view {name}" if kind.upper() == "VIEW" else name


def _drop_or_empty(batch: Batch, found: re.Match[str], verb: str) -> None:
    kind = found.groupdict().get("kind", "TABLE").upper()
    for part in split_list(found["names"]):
        target = re.match(TARGET, part, re.IGNORECASE)
        name = plain(target["name"]) if target else "something"
        if found.groupdict().get("perhaps") and _is_absent(batch, name, kind):
            batch.cleared.add(name)
        # Routines can share a name. For example, a migration creates fee(bigint) and drops the old
        # fee(int). The batch now treats "fee" as new, but the running release may call fee(int).
        is_overloaded = kind in ROUTINES and "(" in part and batch.history.mentions(name)
        # The batch ignores the risk if `about` names a new object. Pass "" to always report it.
        about = "" if is_overloaded or kind in CONTAINERS else _identity(name, kind)
        batch.report("breaking", f"{'drops' if verb == 'DROP' else 'empties'} {name}", about)
        if verb == "DROP" and name in batch.temporary:
            batch.new.discard(name)


def _is_absent(batch: Batch, name: str, kind: str) -> bool:
    # An object of the following kinds is assumed not to exist if no applied migration mentions its
    # name. Other kinds of object can exist without being mentioned. Examples are schemas,
    # extensions and the sequences of serial columns.
    is_created_explicitly = kind.upper() in (
        "TABLE",
        "VIEW",
        "MATERIALIZED VIEW",
        "FUNCTION",
        "PROCEDURE",
        "TYPE",
    )
    return is_created_explicitly and "." not in name and batch.history.lacks(name)


def _create(batch: Batch, found: re.Match[str], mysql: bool) -> None:
    name, kind = plain(found["name"]), found["kind"].upper()
    if kind in CONTAINERS:
        # Don't record a schema, database or extension as new. An existing table may have the same
        # name, and the batch would then ignore the risks to that table.
        return
    identity = _identity(name, kind)
    if TEMPORARY.match(found.string) and not batch.history.lacks(name):
        batch.temporary.add(name)
    if name in batch.cleared:
        batch.restore(name)
    if kind == "VIEW" and is_wider_view(next(batch.history.about(name), ""), found.string, mysql):
        batch.restore(name)
    elif (found["perhaps"] or found["replace"]) and _is_absent(batch, name, kind):
        batch.new.add(identity)
    elif found["perhaps"]:
        batch.possibly_new.update([] if batch.history.may_have(name) else [identity])
    elif not found["replace"]:
        batch.create(name, kind == "TABLE", identity)
    elif kind == "TABLE":
        batch.report("breaking", f"replaces {name}", name)
    # CREATE OR REPLACE VIEW counts as a risk only for MySQL. In PostgreSQL, the statement can't
    # remove a column from the view.
    elif mysql or kind != "VIEW":
        batch.report("unknown", f"may replace {name}", identity)
