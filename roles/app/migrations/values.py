"""Booleans and placeholders, which both tools have."""

import re
from collections.abc import Callable

from roles.app.configuration import Configuration
from roles.app.limits import MB
from roles.app.spring import canonical

TRUE, FALSE = ("true", "yes", "on", "1"), ("false", "no", "off", "0")
PLACEHOLDER = re.compile(r"\$\{([\w.:-]*)\}")


def boolean(text: str) -> bool | None:
    """Return what YAML, XML or Spring mean by a text; None if it is no boolean."""
    word = text.strip().lower()
    return word in TRUE if word in TRUE + FALSE else None


def map_entry(configuration: Configuration, prefix: str, key: str) -> str | None:
    """Return an entry of a property such as spring.flyway.placeholders; None if it isn't known."""
    for name in (f"{prefix}.{key}", f"{prefix}[{key}]"):
        if entry := configuration.entries.get(canonical(name)):
            value = configuration.value(name)
            # A variable that the kit doesn't know has become empty.
            return None if entry.text and not value else value
    return None


def expanded(
    text: str, value_of: Callable[[str], str | None], placeholder: re.Pattern[str] = PLACEHOLDER
) -> str:
    """Replace placeholders. One without a value, or beyond the limit, is left as ${name}."""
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
    """A placeholder mostly stands for a name. If it stands for a statement, no rule will match."""
    # The underscores keep ${comment} from being a keyword, and ${loan} from being that table.
    return PLACEHOLDER.sub(lambda found: re.sub(r"\W", "_", f"_{found[1]}_"), script)
