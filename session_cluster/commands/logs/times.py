"""Parses the times of --since and --until."""

import re
from contextlib import suppress
from datetime import date, datetime, time, timedelta
from zoneinfo import ZoneInfo

from roles.engine.durations import seconds_of

DAYS = {"yesterday": -1, "today": 0, "tomorrow": 1}
ABSOLUTE = re.compile(
    rf"(?P<day>{'|'.join(DAYS)}|\d{{4}}-\d\d-\d\d)?[ T]?"
    r"(?P<clock>\d\d?:\d\d(:\d\d([.,]\d+)?)?)? ?"
    r"((?P<offset>Z|[+-]\d\d(:?\d\d)?)|(?P<utc>UTC)|(?P<zone>[a-z]+/[\w/+-]+))?",
    re.IGNORECASE,
)
EXAMPLES = "'10m', '2 hours ago', 'yesterday 14:00', '2027-01-31 14:00:30' or '14:00 UTC'"


def unix_time(typed: str, now: float) -> int:
    """Return the second that a text names, by default in this machine's time zone.

    Raises ValueError with the valid formats.
    """
    try:
        second = int(_parsed(" ".join(typed.split()), now))
        # Fails for a year that has more than four digits.
        datetime.fromtimestamp(second)
    except (ValueError, OverflowError, OSError, KeyError):
        raise ValueError(f"a time such as {EXAMPLES}") from None
    # journalctl refuses times before 1970.
    return max(1, second)


def _parsed(text: str, now: float) -> float:
    if text.lower() == "now":
        return now
    if text.startswith("@"):
        return float(text[1:])
    with suppress(ValueError):
        return now - float(seconds_of(text.lower().removeprefix("-").removesuffix(" ago")))
    found = ABSOLUTE.fullmatch(text)
    if not found or not (found["day"] or found["clock"]):
        raise ValueError(text)
    hours, _, rest = (found["clock"] or "0:00").partition(":")
    offset = "Z" if found["utc"] else (found["offset"] or "").upper()
    clock = time.fromisoformat(f"{hours:0>2}:{rest}{offset}")
    zone = ZoneInfo(found["zone"]) if found["zone"] else clock.tzinfo
    name = (found["day"] or "today").lower()
    today = datetime.fromtimestamp(now, zone).date()
    day = today + timedelta(DAYS[name]) if name in DAYS else date.fromisoformat(name)
    return datetime.combine(day, clock, zone).timestamp()


def shown_time(unix: float) -> str:
    """Write a time in this machine's time zone, in a form that `unix_time` reads."""
    return datetime.fromtimestamp(int(unix)).astimezone().isoformat()
