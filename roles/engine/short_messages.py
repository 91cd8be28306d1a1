"""Keeps messages about settings and files short, on one line, and free of passwords."""

import re
from collections.abc import Iterator
from contextlib import contextmanager

from roles.engine.errors import RefusedError

LONGEST_VALUE = 120
LONGEST_MESSAGE = 600
LOGIN_IN_URL = re.compile(r"(?<=://)[^\s/]*@")


def may_be_secret(key: str) -> bool:
    """Return whether a setting could contain a password, so that messages must hide its value."""
    names = ("app_secrets", "redis_address", "scratch_database_url")
    return key in names or key.endswith("_password_from")


def shown(value: object) -> str:
    """Return a value's shortened repr(), with the credentials in URLs hidden."""
    return shortened(LOGIN_IN_URL.sub("…@", repr(value)))


def shortened(text: object, most: int = LONGEST_VALUE) -> str:
    """Escape unprintable characters, and cut out the middle of a text longer than `most`."""
    start = _cut(str(text), most)
    return _cut("".join(each if each.isprintable() else repr(each)[1:-1] for each in start), most)


def _cut(text: str, most: int) -> str:
    # Keep both ends, because a message starts with the setting's name and ends with the fix.
    return text if len(text) <= most else f"{text[: most // 2]}…{text[-most // 2 :]}"


@contextmanager
def short_refusals() -> Iterator[None]:
    """Shorten the message of any RefusedError that is raised inside the `with` block.

    Such a message may quote the user's input, which can be of any length.
    """
    try:
        yield
    except RefusedError as error:
        raise RefusedError(shortened(error, LONGEST_MESSAGE)) from None
