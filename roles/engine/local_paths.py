"""Validates settings that are a path on the control machine."""

import os
from errno import ENAMETOOLONG
from os.path import expanduser, lexists
from pathlib import PurePath
from typing import Annotated

from pydantic import PlainValidator

# The longest file name and the longest path, in characters. Linux's real limits are in bytes, so
# `_is_too_long` also checks whether lstat rejects the path as too long.
LONGEST_NAME = 255
LONGEST_PATH = 4095
# An annotation for settings that name an existing file. The kit looks for such a file next to the
# inventory first.
IS_FILE = object()
# Marks a setting that names a folder which the kit creates.
IS_FOLDER = object()


def local_path(value: object) -> str:
    """Validate a string or pathlib path, and return it as a string with ~ expanded.

    If the path starts with ~name and this machine has no user of that name, the path is returned
    unchanged. That is not an error, because the current command may not need the file.

    Raises ValueError for an invalid value. The message describes what was expected.
    """
    if not isinstance(value, str | PurePath):
        raise ValueError("a path on this machine, as a string")
    try:
        path = expanduser(value)
        is_too_long = _is_too_long(path)
    except ValueError:
        raise ValueError("a path without NUL or other characters that no file name has") from None
    if is_too_long:
        raise ValueError("a shorter path: this one is too long for the file system")
    return path


def _is_too_long(path: str) -> bool:
    try:
        os.lstat(path)
    except OSError as error:
        longest = max(map(len, path.split("/")))
        return error.errno == ENAMETOOLONG or longest > LONGEST_NAME or len(path) > LONGEST_PATH
    return False


def path_of_known_user(value: object) -> str:
    """Like `local_path`, but reject a path that starts with ~name if there is no such user.

    The kit would otherwise create a folder that is literally called "~name".
    """
    path = local_path(value)
    user = path.partition("/")[0]
    if user.startswith("~") and not lexists(user):
        raise ValueError(f"~/… for your home folder, as this machine has no user {user[1:]!r}")
    return path


LocalFile = Annotated[str, PlainValidator(local_path), IS_FILE]
LocalFolder = Annotated[str, PlainValidator(path_of_known_user), IS_FOLDER]
