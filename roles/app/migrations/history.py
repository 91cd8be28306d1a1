"""Looks things up in the migrations that have run. It keeps no schema, and may not know."""

import re
from collections.abc import Iterator, Sequence
from functools import cached_property

from roles.app.migrations.migration import Migration
from roles.app.migrations.statements import is_mysql, split_list, statements
from roles.app.migrations.syntax import NAME, PART, plain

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
# A key lists columns, but doesn't define them.
KEY = re.compile(r"^((?:ADD )?(?:CONSTRAINT|INDEX|KEY|UNIQUE|FOREIGN)\b[^(]*).*", re.IGNORECASE)
DEFINES = re.compile(rf"^(?:(?:ADD|MODIFY)(?: COLUMN)?|CHANGE(?: COLUMN)? {PART}) ", re.IGNORECASE)
UNIQUE = re.compile(
    rf"(?:CONSTRAINT {PART} UNIQUE|UNIQUE (?:KEY|INDEX) {PART}) ?\(([^()]*)\)$", re.IGNORECASE
)


def _word(name: str) -> re.Pattern[str]:
    return re.compile(rf"(?<!\w){re.escape(name.rpartition('.')[2])}(?!\w)", re.IGNORECASE)


class History:
    """The earlier migrations, oldest first."""

    def __init__(self, migrations: Sequence[Migration]) -> None:
        self._migrations = migrations

    @cached_property
    def _text(self) -> str:
        return "\n".join(each.text for each in self._migrations).lower()

    @cached_property
    def _words(self) -> set[str]:
        return set(re.findall(r"\w+", self._text))

    @cached_property
    def _is_complete(self) -> bool:
        """Whether they have made all of the schema, with names that the kit can read."""
        if any(not each.text or each.shares_schema for each in self._migrations):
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

    def lacks(self, name: str) -> bool:
        """Return whether the database certainly has no table or routine of that name."""
        return self._is_complete and not self.mentions(name)

    def lacks_column(self, table: str, name: str) -> bool:
        said = "\n".join(self.about(table)) if self._is_complete else ""
        has_others = re.search(
            r"(?i)\b(LIKE|INHERITS|PARTITION OF|RENAME|TABLE \S+ (AS|SELECT))\b", said
        )
        return bool(said) and not has_others and not _word(name).search(said)

    def about(self, name: str) -> Iterator[str]:
        """Yield the statements that may define something, newest first, back to unreadable code."""
        word = _word(name)
        for each in reversed(self._migrations):
            if not each.text:
                return
            if word.search(each.text):
                found = filter(word.search, statements(each.text, is_mysql(each.text, each.vendor)))
                yield from reversed([s for s in found if not KEEPS_DEFINITIONS.match(s)])

    def definition(self, table: str, name: str) -> str:
        """Return the last thing said about a column or a constraint; "" if that is unknown."""
        word = _word(name)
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
