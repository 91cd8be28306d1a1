"""Parses settings that are a duration, such as 30m, 30 minutes, 1h30m, 1.5h or PT30M."""

import re
from fractions import Fraction
from typing import Annotated

from pydantic import PlainValidator

from roles.engine.spelling import NUMBER, normalized_text

# The length of each unit in seconds, ordered from the largest unit to the smallest.
UNITS: dict[str, Fraction] = {
    "w": Fraction(604_800),
    "d": Fraction(86_400),
    "h": Fraction(3600),
    "m": Fraction(60),
    "s": Fraction(1),
    "ms": Fraction(1, 10**3),
    "us": Fraction(1, 10**6),
    "ns": Fraction(1, 10**9),
}
# The long names of the units, also accepted with a plural s. Messages use each unit's first name.
WORDS = {
    "w": ("week",),
    "d": ("day",),
    "h": ("hour", "hr"),
    "m": ("minute", "min"),
    "s": ("second", "sec"),
    "ms": ("millisecond", "msec", "milli"),
}
UNIT_OF = {unit: unit for unit in UNITS} | {
    word + ending: unit for unit, words in WORDS.items() for word in words for ending in ("", "s")
}
PART = re.compile(rf"({NUMBER}) *([a-z]+) *")
# An ISO 8601 duration such as PT30M, in lower case. Months (an M before the T) are not accepted,
# because a month has no fixed length.
ISO = re.compile(
    rf"p(?:{NUMBER}w)?(?:{NUMBER}d)?(?:t(?=.)(?:{NUMBER}h)?(?:{NUMBER}m)?(?:{NUMBER}s)?)?"
)
EXAMPLES = "such as 45s, 30min, 1h30m, 7d or PT30M"


def _parts(value: object, plain_unit: str | None) -> list[tuple[Fraction, str]]:
    """Parse a duration into (number, unit) pairs, or raise ValueError with the valid formats."""
    text = normalized_text(value)
    if re.fullmatch(f"-?{NUMBER}", text) and (plain_unit or not Fraction(text)):
        return [(Fraction(text), plain_unit or "s")]
    if ISO.fullmatch(text):
        text = text[1:].replace("t", "")
    parts = [(Fraction(number), UNIT_OF.get(word, "")) for number, word in PART.findall(text)]
    units = [unit for _, unit in parts]
    # Units must be unique and in descending order, so that a typo such as 1m30m is rejected.
    if parts and not PART.sub("", text) and units == [unit for unit in UNITS if unit in units]:
        return parts
    if plain_unit:
        raise ValueError(f"a number of {WORDS[plain_unit][0]}s, or a time {EXAMPLES}")
    raise ValueError(f"a time with its unit, {EXAMPLES}")


def seconds_of(value: object, plain_unit: str | None = None) -> Fraction:
    """Parse a duration, and return it in seconds.

    `plain_unit` is the unit of a bare number. If `plain_unit` is None, the only valid bare number
    is 0. An invalid duration raises ValueError with a description of the valid formats.
    """
    return sum((number * UNITS[unit] for number, unit in _parts(value, plain_unit)), Fraction())


def in_largest_unit(seconds: int) -> str:
    """Write a duration as a whole number of s, m, h or d, which Spring reads too."""
    unit = next(unit for unit in "dhms" if not seconds % UNITS[unit])
    return f"{seconds // UNITS[unit]}{unit}"


def _whole_units(seconds: Fraction, unit: str, least: str, most: str) -> int:
    if not seconds_of(least) <= seconds <= seconds_of(most):
        raise ValueError(f"a time from {least} to {most}")
    if seconds % UNITS[unit]:
        raise ValueError(f"whole {WORDS[unit][0]}s")
    return seconds // UNITS[unit]


def duration_in(unit: str, least: str, most: str) -> PlainValidator:
    """Return a validator that converts a duration to a whole number of `unit`.

    A bare number is also read as `unit`. For example, with the unit "s", both 120 and 2m give 120.
    """
    return PlainValidator(lambda value: _whole_units(seconds_of(value, unit), unit, least, most))


def duration_for_spring(least: str, most: str) -> PlainValidator:
    """Return a validator that converts a duration to a whole number followed by s, m, h or d.

    A bare number is rejected as ambiguous. A session timeout of 30 means seconds to Spring, but
    minutes to Tomcat.
    """

    def read(value: object) -> str:
        seconds = _whole_units(seconds_of(value), "s", least, most)
        # Keep the user's unit if possible. Rewriting 60m as 1h would change the app's configuration
        # files, and so restart the app.
        _, written = _parts(value, None)[-1]
        if written in tuple("dhms") and not seconds % UNITS[written]:
            return f"{seconds // UNITS[written]}{written}"
        return in_largest_unit(seconds)

    return PlainValidator(read)


Seconds = Annotated[int, duration_in("s", "1s", "1h")]
SecondsOrZero = Annotated[int, duration_in("s", "0s", "1h")]
