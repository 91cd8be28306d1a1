"""Evaluates Spring's profile expressions, such as "prod & !eu"."""

import re
from collections.abc import Collection

TOKEN = re.compile(r"[()&|!]|[^\s()&|!]+")


def accepts(expression: str, profiles: Collection[str]) -> bool:
    """Return whether a profile expression matches the active profiles; False if it is invalid."""
    tokens = [*TOKEN.findall(expression)][::-1]
    try:
        return _any_of(tokens, profiles) and not tokens
    except (IndexError, RecursionError):
        return False


def _any_of(tokens: list[str], profiles: Collection[str]) -> bool:
    found = [_all_of(tokens, profiles)]
    while tokens and tokens[-1] == "|":
        tokens.pop()
        found.append(_all_of(tokens, profiles))
    return any(found)


def _all_of(tokens: list[str], profiles: Collection[str]) -> bool:
    found = [_operand(tokens, profiles)]
    while tokens and tokens[-1] == "&":
        tokens.pop()
        found.append(_operand(tokens, profiles))
    return all(found)


def _operand(tokens: list[str], profiles: Collection[str]) -> bool:
    token = tokens.pop()
    if token == "!":
        return not _operand(tokens, profiles)
    if token == "(":
        found = _any_of(tokens, profiles)
        tokens.pop()
        return found
    return token in profiles
