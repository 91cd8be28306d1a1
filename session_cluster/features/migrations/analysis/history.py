"""Looks up tables, columns and constraints in the migrations that have already been applied.

The lookups search the SQL text instead of modelling the schema, so a result may be unknown.
"""

import re
from collections.abc import Iterator, Sequence
from functools import cached_property

from session_cluster.features.migrations.analysis.migration import Migration
from session_cluster.features.migrations.analysis.statements import (
    DEFAULT_SCHEMA,
    UNKNOWN_SCHEMA,
    is_mysql,
    split_list,
    statements_and_switches,
)
from session_cluster.features.migrations.analysis.syntax import NAME, PART, plain
from session_cluster.features.migrations.analysis.values import placeholders_as_names

TABLE = re.compile(
    r"(?P<verb>CREATE|ALTER) TABLE (?:IF (?:NOT )?EXISTS )?(?:ONLY )?"
    rf"(?P<name>{NAME}) ?(?P<rest>.*)",
    re.IGNORECASE,
)
TABLE_NAME = rf"\s+table\s+(?:if\s+(?:not\s+)?exists\s+)?(?:only\s+)?({NAME})"
KEEPS_DEFINITIONS = re.compile(
    r"(?:INSERT|UPDATE|DELETE|SELECT|COMMENT|GRANT|CREATE (?:FULLTEXT )?INDEX)\b", re.IGNORECASE
)
READS_TABLE = re.compile(r"CREATE (?:OR REPLACE )?(?:VIEW|TRIGGER|UNIQUE INDEX) ", re.IGNORECASE)
# Matches a clause that defines a key or constraint, such as `UNIQUE KEY k (email)`. Group 1 is the
# text before the column list. `MigrationHistory.definition` searches only group 1, so that it
# doesn't mistake this key for the definition of the column `email`.
KEY = re.compile(r"^((?:ADD )?(?:CONSTRAINT|INDEX|KEY|UNIQUE|FOREIGN)\b[^(]*).*", re.IGNORECASE)
DEFINES = re.compile(rf"^(?:(?:ADD|MODIFY)(?: COLUMN)?|CHANGE(?: COLUMN)? {PART}) ", re.IGNORECASE)
UNIQUE = re.compile(
    rf"(?:CONSTRAINT {PART} UNIQUE|UNIQUE (?:KEY|INDEX) {PART}) ?\(([^()]*)\)$", re.IGNORECASE
)


def _whole_word_pattern(name: str) -> re.Pattern[str]:
    return re.compile(rf"(?<!\w){re.escape(name.rpartition('.')[2])}(?!\w)", re.IGNORECASE)


def _with_schemas(migration: Migration) -> Iterator[tuple[str, str]]:
    """Yield each statement of a migration, with the schema that the statement applies to."""
    schema, mysql = DEFAULT_SCHEMA, is_mysql(migration.text, migration.vendor)
    for statement, switch in statements_and_switches(migration.text, mysql):
        if switch is not None:
            schema = switch
        elif (table := TABLE.match(statement)) and table["name"].startswith("public."):
            # The explicit "public." overrides the current search path. pg_dump writes such names.
            yield statement, DEFAULT_SCHEMA
        else:
            yield statement, schema


class MigrationHistory:
    """The migrations that have already been applied, oldest first.

    `repeated` lists applied migrations that will run again, such as an edited R__views.sql in
    Flyway. The kit has only the edited SQL, so it can't tell what the earlier version created. It
    assumes that the earlier version may have created any object named in the edited SQL.
    """

    def __init__(self, migrations: Sequence[Migration], repeated: Sequence[Migration]) -> None:
        self._migrations, self._repeated = migrations, repeated
        # The schema in which unqualified names are currently resolved.
        self.schema = DEFAULT_SCHEMA

    @cached_property
    def _text(self) -> str:
        return "\n".join(each.text for each in self._migrations).lower()

    @cached_property
    def _words(self) -> set[str]:
        text = "\n".join([self._text, *(each.text.lower() for each in self._repeated)])
        return set(re.findall(r"\w+", placeholders_as_names(text)))

    @cached_property
    def _schemas(self) -> set[str]:
        used = {schema for each in self._migrations for _, schema in _with_schemas(each)}
        return used - {UNKNOWN_SCHEMA}

    @cached_property
    def _is_complete(self) -> bool:
        """Whether the SQL of the applied migrations can be assumed to name every existing table.

        That is not the case if, for example, a migration is Java code, builds names dynamically, or
        alters a table that no migration has created.
        """
        if any(not each.text or each.shares_schema or each.unclear for each in self._migrations):
            return False
        builds_names = re.search(
            r"\$\{|\b(execute(?! function| procedure)|customchange)", self._text
        )
        created, altered = (
            set(map(plain, re.findall(verb + TABLE_NAME, self._text)))
            for verb in ("create", "alter")
        )
        return bool(created) and altered <= created and not builds_names

    def distrust(self) -> None:
        self._is_complete = False

    def mentions(self, name: str) -> bool:
        return set(re.findall(r"\w+", name.rpartition(".")[2])) <= self._words

    def may_have(self, name: str) -> bool:
        """Return whether a database object of that name may exist.

        Normally, this is true only if the migrations mention the name. But if no applied migration
        has used the current schema, the schema's content is unknown and any object may exist.
        """
        if self.schema != DEFAULT_SCHEMA and self.schema not in self._schemas:
            return True
        return self.mentions(name)

    def lacks(self, name: str) -> bool:
        """Return whether the database certainly has no table or routine of that name."""
        return self._is_complete and not self.may_have(name)

    def lacks_column(self, table: str, name: str) -> bool:
        sql = "\n".join(self.about(table)) if self._is_complete else ""
        may_have_unlisted_columns = re.search(
            r"(?i)\b(LIKE|INHERITS|PARTITION OF|RENAME|TABLE \S+ (AS|SELECT))\b", sql
        )
        created = map(plain, re.findall("create" + TABLE_NAME, sql.lower()))
        return (
            table in created
            and not may_have_unlisted_columns
            and not _whole_word_pattern(name).search(sql)
        )

    def about(self, name: str) -> Iterator[str]:
        """Yield the statements that may define or alter the named object, newest first.

        The search stops at the first change whose effect is unknown, because older statements may
        no longer describe the object.
        """
        word = _whole_word_pattern(name)
        for each in reversed(self._migrations):
            # A Java migration or an unreadable file has no SQL text, and may have changed anything.
            if not each.text:
                return
            if not word.search(each.text):
                continue
            for statement, schema in reversed(list(_with_schemas(each))):
                if not word.search(statement) or KEEPS_DEFINITIONS.match(statement):
                    continue
                # The statement may concern an object of the same name in another schema. Or the
                # statement may never have run, for example because its migration has a condition.
                if schema != self.schema or schema == UNKNOWN_SCHEMA or each.may_be_skipped:
                    return
                yield statement

    def definition(self, table: str, name: str) -> str:
        """Return the latest SQL clause that defines or alters a column or constraint, or ""."""
        word = _whole_word_pattern(name)
        for statement in self.about(table):
            if READS_TABLE.match(statement):
                continue
            found = TABLE.match(statement)
            if not found or re.search(r"(?i)\b(RENAME|CONVERT)\b", statement):
                break
            if plain(found["name"]) != table:
                continue
            is_creation = found["verb"].upper() == "CREATE"
            body = found["rest"][1:].rpartition(")")[0] if is_creation else found["rest"]
            parts = [each for each in split_list(body) if word.search(KEY.sub(r"\1", each))]
            if is_creation:
                return "".join(parts[:1])
            if parts:
                return DEFINES.sub("", parts[-1])
        return ""

    def unique_columns(self, table: str, constraint: str) -> set[str]:
        found = UNIQUE.match(self.definition(table, constraint))
        return set(map(plain, split_list(found[1]))) if found else set()
