"""Encodes an entry point's result, a named tuple. roles/engine/replies.py decodes it."""

import json
from operator import attrgetter

# A reply is one line with this prefix, because sudo and the shell may print lines too.
PREFIX = "reply "


def reply_line(reply: tuple[object, ...]) -> str:
    return PREFIX + json.dumps(reply, default=attrgetter("value"), ensure_ascii=False)
