"""Follows the statements that change which schema a name is looked up in."""

import re
from collections.abc import Iterator

from roles.app.migrations.statements import statements

DEFAULT_SCHEMA, UNKNOWN_SCHEMA = "", "?"
SELECTS_SCHEMA = re.compile(
    r'(?:USE\b|SET (?:SESSION )?"?(?:search_path|SCHEMA)\b"? ?(?:=|TO\b)?)(?P<names>.*)', re.I
)
# A statement has lost the texts of its strings, so this one must become a name before.
SCHEMA_AS_STRING = re.compile(r"(SET\s+(?:SCHEMA|search_path\s*(?:=|TO)))\s*'(\w+)'", re.I)
# A role has its own search path, and SET LOCAL ends with the transaction.
MAY_CHANGE_SCHEMA = re.compile(
    r'(?:RE)?SET (?:\w+ )?"?(?:\w*search_path|\w*SCHEMA|PATH|CATALOG|DATABASE|ROLE|AUTHORIZATION'
    r"|session_authorization|ALL)\b",
    re.IGNORECASE,
)
SET_CONFIG = re.compile(r"\bset_config\b", re.IGNORECASE)
SCHEMA_SETTING = re.compile(r"search_path|'(role|session_authorization)'", re.IGNORECASE)
ENDS_TRANSACTION = re.compile(r"COMMIT\b|END$", re.IGNORECASE)


def statements_and_switches(script: str, mysql: bool) -> Iterator[tuple[str, str | None]]:
    """Yield each statement with the schema that it switches to; None if it doesn't."""
    # The arguments of set_config are strings, which a statement no longer has.
    names_setting = SCHEMA_SETTING.search(script)
    may_be_local = False
    for statement in statements(SCHEMA_AS_STRING.sub(r"\1 \2", script), mysql):
        if found := SELECTS_SCHEMA.match(statement):
            yield statement, _schema(found["names"])
        elif (
            MAY_CHANGE_SCHEMA.match(statement)
            or (names_setting and SET_CONFIG.search(statement))
            or (may_be_local and ENDS_TRANSACTION.match(statement))
        ):
            may_be_local = True
            yield statement, UNKNOWN_SCHEMA
        else:
            yield statement, None


def _schema(names: str) -> str:
    names = re.sub(r'["` ]', "", names).lower().removesuffix(",pg_catalog")
    if names in ("public", "default"):
        return DEFAULT_SCHEMA
    return UNKNOWN_SCHEMA if "'" in names else names
