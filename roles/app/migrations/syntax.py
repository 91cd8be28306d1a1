"""Parse SQL with sqlglot, and spell names in one way."""

import logging
import re
from functools import lru_cache

import sqlglot
from sqlglot import exp
from sqlglot.errors import SqlglotError

PART = r'(?:"[^"]+"|`[^`]+`|[\w$]+)'
NAME = rf"{PART}(?: ?\. ?{PART})*"
# Longer statements are data, and would take too long.
LONGEST_PARSED = 20_000

# It warns about each statement that it doesn't know, and quotes it.
logging.getLogger("sqlglot").setLevel(logging.CRITICAL)


@lru_cache
def parse(statement: str, mysql: bool) -> exp.Expr | None:
    """Return a statement's tree; None if neither dialect has such a statement."""
    if len(statement) > LONGEST_PARSED:
        return None
    for dialect in ("mysql", "postgres") if mysql else ("postgres", "mysql"):
        text = statement.replace("`", '"') if dialect == "postgres" else statement
        try:
            tree = sqlglot.parse_one(text, dialect=dialect)
        except (SqlglotError, RecursionError):
            continue
        if not tree.find(exp.Command):
            return tree
    return None


def plain(name: str) -> str:
    """Return a name without quotes and without the default schema, in lower case."""
    return re.sub(r'["` ]', "", name).lower().removeprefix("public.")
