"""Handles `$` and backticks in a value of `app_env_file`, outside of single quotes.

A shell, Docker Compose, systemd and Spring each read them differently. The kit resolves what they
agree on, and refuses what looks like shell syntax, because the app would get it as plain text.
"""

import re
from collections.abc import Mapping

# An escaped character comes first, so that `\$` starts no expansion.
EXPANSION = re.compile(
    r"\\[\s\S]|\$\{(?P<plain>[A-Za-z_]\w*)\}"
    r"|(?P<operator>\$\{(?:[A-Za-z_]\w*:[-=?+]|[A-Z_][A-Z0-9_]*[-=?+#%/^,]|[#!]\w)(?=[^\n}]*\}))"
    r"|(?P<command>\$\([^\n()]*+[()]|`[^\n`]++`)"
    r"|\$(?P<bare>[A-Za-z_]\w*)",
    re.ASCII,
)
VARIABLE = re.compile(r"[A-Z][A-Z0-9_]*")
# The variables that the app gets from systemd or from the kit.
ON_THE_HOST = re.compile(
    r"HOME|USER|LOGNAME|PATH|LANG|(STATE|LOGS|CACHE|RUNTIME|CREDENTIALS)_DIRECTORY"
    r"|(SERVER|SPRING|MANAGEMENT)_\w+"
)
IF_LITERAL = "If the text is meant as it stands, put the value in single quotes"


def shell_syntax_problem(text: str, name: str, earlier: Mapping[str, str]) -> str | None:
    """Describe the shell syntax in the value of `name`, without quoting the value."""
    for found in EXPANSION.finditer(text):
        if found["operator"]:
            return (
                "has a shell expansion such as ${NAME:-default}, which Spring would misread. Write "
                "the value itself, or Spring's ${NAME:default}"
            )
        if found["command"]:
            return "has a command in $(…) or backticks, which nothing runs. Write the value itself"
        if found["bare"] and (found["bare"] in earlier or _looks_like_variable(found)):
            return "has $NAME, which only a shell would replace. Write ${NAME}"
        if found["plain"] == name and name not in earlier:
            return "refers to itself, but has no earlier value. Write the whole value"
    return None


def _looks_like_variable(found: re.Match[str]) -> bool:
    """Tell $HOST and jdbc:h2:$DATA from the $ inside a password or a hash, as in Pa$S1 or $2a$A."""
    before = found.string[found.start() - 1 : found.start()]
    is_inside_word = before.isalnum() or before == "$"
    return bool(VARIABLE.fullmatch(found["bare"])) and ("_" in found["bare"] or not is_inside_word)


def has_bare_name(text: str) -> bool:
    return any(found["bare"] for found in EXPANSION.finditer(text))


def references(text: str) -> list[str]:
    """Return the names in ${NAME}."""
    return [found["plain"] for found in EXPANSION.finditer(text) if found["plain"]]


def must_be_set(name: str) -> bool:
    """Return whether only the operator's settings can supply the value of ${name}."""
    return bool(VARIABLE.fullmatch(name)) and not ON_THE_HOST.fullmatch(name)
