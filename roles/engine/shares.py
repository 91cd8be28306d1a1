"""Parses settings that are a percentage, such as 25%, "25 %" or 0.5%."""

import re
from decimal import Decimal
from fractions import Fraction
from typing import Annotated

from pydantic import PlainValidator

from roles.engine.spelling import NUMBER, normalized_text

SHARE = re.compile(rf"(-?{NUMBER}) ?(%?)")


def _read(value: object) -> tuple[Fraction, str] | None:
    """Parse a number or a percentage, or return None if the value is neither.

    The percentage "25 %" gives (25, "25%"). The plain number "25" gives (25, "").
    """
    found = SHARE.fullmatch(normalized_text(value))
    return found and (Fraction(found[1]), found[2] and f"{Decimal(found[1]):f}%")


def part_of(amount: int | str, total: int) -> Fraction:
    """Convert a percentage such as "25%" to that part of `total`; return a number unchanged.

    The result is an exact fraction, because with floats, 29% of 100 is slightly less than 29.
    """
    if isinstance(amount, int):
        return Fraction(amount)
    return Fraction(amount.removesuffix("%")) * total / 100


def number_or_share(things: str, least: int, most: int) -> PlainValidator:
    """Return a validator that accepts a whole number from `least` to `most`, or a percentage.

    0% is valid only if `least` is 0. `things` names what is counted, for the error message.
    """

    def read(value: object) -> int | str:
        number, share = _read(value) or (Fraction(-1), "")
        if share and 0 <= number <= 100 and (number or not least):
            return share
        if not share and number.denominator == 1 and least <= number <= most:
            return int(number)
        raise ValueError(
            f"a number of {things} from {least} to {most}, or a share "
            f"{'above 0% and ' if least else ''}up to 100%, such as 25% or 0.5%"
        )

    return PlainValidator(read)


def _percent(value: object) -> int:
    number, _ = _read(value) or (Fraction(), "")
    if number.denominator != 1 or not 10 <= number <= 90:
        raise ValueError("a whole percentage from 10 to 90, such as 50 or 50%")
    return int(number)


# A percentage of a host's memory.
Percent = Annotated[int, PlainValidator(_percent)]
