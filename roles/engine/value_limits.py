"""Detects setting values that Python would fail to copy, compare, print or encode."""

import re
from collections.abc import Mapping

# The maximum nesting depth. For comparison, Spring allows 50 levels in YAML.
MOST_LEVELS = 100
MOST_VALUES = 1_000_000
MOST_DIGITS = 1000
TOO_LARGE = 10**MOST_DIGITS
TOO_DEEP = f"has more than {MOST_LEVELS} levels of lists and dictionaries"
# Python represents bytes that are not valid UTF-8 as surrogates.
SURROGATE = re.compile("[\ud800-\udfff]")


def beyond_limits(value: object, allows_any_text: bool = False) -> str | None:
    """Return a phrase that describes the limit which `value` exceeds, or None if it exceeds none.

    The phrase is part of an error message, for example "has more than 1,000,000 values".
    """
    waiting, count = [(value, 0)], 0
    while waiting:
        each, level = waiting.pop()
        if level > MOST_LEVELS:
            return TOO_DEEP
        if isinstance(each, Mapping | list | tuple | set | frozenset):
            inner = [*each, *each.values()] if isinstance(each, Mapping) else each
            count += len(inner)
            if count > MOST_VALUES:
                return f"has more than {MOST_VALUES:,} values"
            waiting += ((item, level + 1) for item in inner)
        elif isinstance(each, int) and abs(each) >= TOO_LARGE:
            return f"has a number of more than {MOST_DIGITS} digits"
        elif isinstance(each, str) and not allows_any_text and SURROGATE.search(each):
            return "has text that is not UTF-8"
    return None
