"""Finds where the entries of an app's log begin, whatever the app's pattern is."""

import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from datetime import datetime

LEVEL = re.compile(r"\b(?:TRACE|DEBUG|INFO|WARN(?:ING)?|ERROR|SEVERE|FATAL)\b")
CLOCK = r"\d\d:\d\d:\d\d"
# An entry begins with its time or its level, perhaps after fields in brackets, or is a JSON object.
HEADING = re.compile(
    r"(?:\[[^]]*\] *){0,3}\[? ?"
    rf"(?:{LEVEL.pattern}[] |]|(?:\d[\w/.-]{{4,10}}[T ]|[A-Z][a-z]{{2}} [\d, ]+)?{CLOCK})"
    rf'|\{{".*{CLOCK}'
)
TIME = re.compile(
    rf"(?:(?P<day>\d{{4}}-\d\d-\d\d)[T ])?(?P<clock>{CLOCK})(?:[.,](?P<fraction>\d+))?"
    r"(?: ?(?P<zone>Z\b|[+-]\d\d:?\d\d))?"
)
COLOUR = re.compile(r"\x1b\[[\d;]*m")
# Bounds the memory for an app that prints no headings. The JVM prints up to 1,024 frames.
LONGEST_ENTRY = 2000
DAY_SECONDS = 24 * 60 * 60


def without_colours(text: str) -> str:
    return COLOUR.sub("", text)


def entries_in(lines: Iterable[str]) -> Iterator[list[str]]:
    """Group each heading with the lines that follow it, such as a stack trace."""
    entry: list[str] = []
    for line in lines:
        if entry and (HEADING.match(line) or len(entry) == LONGEST_ENTRY):
            yield entry
            entry = []
        entry.append(line)
    if entry:
        yield entry


def written_time(heading: str, latest: float, zone_shift: float = 0) -> float | None:
    """Return the Unix time in a heading; None if there is none.

    A time without a date lies in the 24 hours up to `latest`. A time without a zone is this
    machine's, plus `zone_shift` seconds.
    """
    found = HEADING.match(heading) and TIME.search(heading)
    if not found:
        return None
    day = found["day"] or datetime.fromtimestamp(latest).date().isoformat()
    # Python 3.10 reads a zone only in the form +01:00.
    zone = re.sub(r":?(\d\d)$", r":\1", (found["zone"] or "").replace("Z", "+0000"))
    with suppress(ValueError, OverflowError):
        moment = datetime.fromisoformat(f"{day}T{found['clock']}{zone}")
        time = moment.timestamp() + float(f"0.{found['fraction'] or 0}")
        time += 0 if zone else zone_shift
        return time if found["day"] else latest - (latest - time) % DAY_SECONDS
    return None
