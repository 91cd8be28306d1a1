"""Reads a .properties file as Spring does."""

import re
from typing import Any

import javaproperties

from roles.app.limits import Allowance

# Separates the documents in a .properties file.
SEPARATOR = re.compile(r"[#!]---\s*")
# A comment, or a line with those that continue it. javaproperties joins them in quadratic time.
LINE = re.compile(r"[ \t\f]*+[#!].*|(?:[^\\\n]++|\\[\s\S]?)++")
CONTINUATION = re.compile(r"(\\\\)|\\\n[ \t\f]*")


def read_properties(text: str, allowance: Allowance) -> tuple[list[Any], int | None]:
    """Return a file's documents; or an empty one, and the number of a malformed line."""
    text = text.replace("\r\n", "\n").replace("\r", "\n")
    allowance.spend(text.count("\n"), len(text))
    parts: list[dict[str, str]] = [{}]
    for line in LINE.finditer(text):
        if SEPARATOR.fullmatch(line[0]):
            parts.append({})
            continue
        try:
            parts[-1] |= javaproperties.loads(CONTINUATION.sub(r"\1", line[0]))
        except javaproperties.InvalidUEscapeError:
            return [{}], text.count("\n", 0, line.start()) + 1
    return parts, None
