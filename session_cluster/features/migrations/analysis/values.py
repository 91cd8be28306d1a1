"""Expands placeholders, for both Flyway and Liquibase."""

import re
from collections.abc import Callable

from roles.app.configuration import Configuration
from roles.app.limits import MB
from roles.app.spring import canonical

PLACEHOLDER = re.compile(r"\$\{([\w.:-]*)\}")


def map_entry(configuration: Configuration, prefix: str, key: str) -> str | None:
    """Return an entry of a property such as spring.flyway.placeholders; None if it isn't known."""
    for name in (f"{prefix}.{key}", f"{prefix}[{key}]"):
        if entry := configuration.entries.get(canonical(name)):
            value = configuration.value(name)
            # A reference such as ${DB_USER} that resolves to "" probably names a variable whose
            # value the kit doesn't know. Treat the entry as unknown rather than empty.
            return None if entry.text and not value else value
    return None


def expanded(
    text: str, value_of: Callable[[str], str | None], placeholder: re.Pattern[str] = PLACEHOLDER
) -> str:
    """Replace the placeholders in a text with their values.

    A placeholder is left as ${name} if it has no value, or if the values would exceed 1 MB in
    total.
    """
    room = MB

    def replacement(found: re.Match[str]) -> str:
        nonlocal room
        value = value_of(found[1])
        if value is None or len(value) > room:
            return f"${{{found[1]}}}"
        room -= len(value)
        return value

    return placeholder.sub(replacement, text)


def placeholders_as_names(script: str) -> str:
    """Replace each unresolved ${placeholder} with an SQL identifier.

    Most placeholders stand for names, such as a table name. If a placeholder stands for a whole
    statement, rules.py doesn't recognise the result, and reports the risk as unknown.
    """
    # Surround the name with underscores, so that it isn't mistaken for an SQL keyword or a real
    # table's name. For example, ${comment} becomes _comment_ rather than the keyword COMMENT.
    return PLACEHOLDER.sub(lambda found: re.sub(r"\W", "_", f"_{found[1]}_"), script)
