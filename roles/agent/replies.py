"""Encodes an entry point's result, a named tuple or a dataclass. decoding.py decodes it."""

import json
from enum import Enum

# A reply is one line with this prefix, because sudo and the shell may print lines too.
PREFIX = "reply:"


def reply_name(kind: type) -> str:
    """Return the first word of a reply's line. A script may print replies of several types."""
    return PREFIX + kind.__name__


def reply_line(reply: object) -> str:
    return f"{reply_name(type(reply))} {json.dumps(reply, default=_plain, ensure_ascii=False)}"


def _plain(value: object) -> object:
    if isinstance(value, bytes):
        return value.hex()
    return value.value if isinstance(value, Enum) else list(vars(value).values())
