"""Defines what a search looks for, and how its results reach the control machine."""

import json
import re
from collections.abc import Sequence
from typing import NamedTuple

# The prefixes of the agent's lines. sudo and the shell may print lines too.
ENTRY, PROBLEM = "entry ", "problem "
# Separates the entries that existed at the start from those that are followed.
CAUGHT_UP = "caught_up"


class Criteria(NamedTuple):
    """Selects the entries that contain `pattern`, from the Unix time `since` to before `until`."""

    since: float
    until: float
    pattern: re.Pattern[str]


class Entry(NamedTuple):
    """A line of a log, with the lines of its stack trace. `time` is a Unix time."""

    time: float
    lines: Sequence[str]


def encoded(entry: Entry) -> str:
    return ENTRY + json.dumps(entry, separators=(",", ":"))


def decoded(line: str) -> Entry:
    return Entry(*json.loads(line.removeprefix(ENTRY)))
