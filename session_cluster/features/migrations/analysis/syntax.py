"""Parses SQL with sqlglot, within limits, and normalises SQL identifiers."""

import logging
import re
from functools import lru_cache
from itertools import pairwise

from sqlglot import Dialect, exp
from sqlglot.errors import SqlglotError
from sqlglot.parser import Parser
from sqlglot.tokenizer_core import Token, TokenType

PART = r'(?:"[^"]+"|`[^`]+`|[\w$]+)'
NAME = rf"{PART}(?: ?\. ?{PART})*"
# The maximum length of a statement to parse. A longer statement is usually bulk data, and parsing
# it would take too long.
LONGEST_PARSED = 20_000
# Limits that prevent exponential parsing time. sqlglot backtracks: for example, it tries DATE(...)
# as a type, and then as a function call. Each level of nesting doubles that work.
#
# NODES_PER_TOKEN limits how many syntax tree nodes sqlglot may create (max_nodes). sqlglot doesn't
# count the nodes for data types. So MOST_NESTED_TYPES separately limits how deeply type names may
# be nested, as in DATE(DATE(...)).
NODES_PER_TOKEN, MOST_NESTED_TYPES = 20, 5

# Silence sqlglot, which would log the text of every statement that it doesn't support.
logging.getLogger("sqlglot").setLevel(logging.CRITICAL)


@lru_cache
def parse(statement: str, mysql: bool) -> exp.Expr | None:
    """Return a statement's syntax tree; None if it can't be parsed as MySQL or as PostgreSQL."""
    if len(statement) > LONGEST_PARSED:
        return None
    for dialect in ("mysql", "postgres") if mysql else ("postgres", "mysql"):
        text = statement.replace("`", '"') if dialect == "postgres" else statement
        try:
            tree = _parse_within_limits(text, Dialect.get_or_raise(dialect))
        except (SqlglotError, RecursionError):
            continue
        if tree and not tree.find(exp.Command):
            return tree
    return None


def _parse_within_limits(text: str, dialect: Dialect) -> exp.Expr | None:
    tokens = dialect.tokenize(text)
    if _nests_too_many_types(tokens):
        return None
    trees = dialect.parser(max_nodes=NODES_PER_TOKEN * len(tokens)).parse(tokens, text)
    # With a custom DELIMITER, the text may hold several statements. Treat that as unparsable.
    return trees[0] if len(trees) == 1 else None


def _nests_too_many_types(tokens: list[Token]) -> bool:
    depths = [0]
    for previous, token in pairwise(tokens):
        if token.token_type in (TokenType.L_PAREN, TokenType.L_BRACKET):
            is_type = previous.token_type in Parser.TYPE_TOKENS
            depths.append(depths[-1] + 1 if is_type else depths[-1])
        elif token.token_type in (TokenType.R_PAREN, TokenType.R_BRACKET) and len(depths) > 1:
            depths.pop()
        if depths[-1] > MOST_NESTED_TYPES:
            return True
    return False


def plain(name: str) -> str:
    """Return a name without quotes and without the default schema, in lower case."""
    return re.sub(r'["` ]', "", name).lower().removeprefix("public.")
