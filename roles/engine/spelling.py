"""Normalizes the different ways in which users write numbers, lists and URL paths in settings."""

from urllib.parse import quote

NUMBER = r"(?:[0-9]+(?:\.[0-9]+)?|\.[0-9]+)"
# `normalized_text` returns "" for a value that is longer than this. Its callers parse short
# settings such as "1h30m" or "5%" with regexes, which could be slow on a very long value.
MOST_CHARACTERS = 80
ASCII = "".join(map(chr, range(128)))


def normalized_text(value: object) -> str:
    """Return a number or a short text in lower case, with single spaces; "" for anything else."""
    is_number = isinstance(value, int | float) and abs(value) < 10**MOST_CHARACTERS
    text = " ".join(str(value).lower().split()) if is_number or isinstance(value, str) else ""
    return text.removeprefix("+") if len(text) <= MOST_CHARACTERS else ""


def comma_separated(value: object) -> object:
    """Return "a,b" for "a , b" and for ["a", "b"], and any other value unchanged."""
    if isinstance(value, list | tuple) and all(isinstance(item, str) for item in value):
        value = ",".join(value)
    return ",".join(map(str.strip, value.split(","))) if isinstance(value, str) else value


def percent_encoded(path: object) -> object:
    """Return the path of a URL with its non-ASCII characters percent-encoded."""
    return quote(path, safe=ASCII) if isinstance(path, str) else path
