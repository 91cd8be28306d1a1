"""Parse SQL with sqlglot, and spell names in one way."""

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
# Longer statements are data, and would take too long.
LONGEST_PARSED = 20_000
# sqlglot backtracks, which doubles its work with each level of some constructs: it reads
# DATE(...) as a type first, and then as a call. It counts its nodes, but not those of types.
NODES_PER_TOKEN, MOST_NESTED_TYPES = 20, 5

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
    # With another delimiter, a piece may have several statements.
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
