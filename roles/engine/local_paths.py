"""The type of all settings that are a path on this machine."""

import os
from errno import ENAMETOOLONG
from os.path import expanduser, lexists
from pathlib import PurePath
from typing import Annotated

from pydantic import PlainValidator

# In characters. Linux counts bytes, so the file system is asked too.
LONGEST_NAME = 255
LONGEST_PATH = 4095
# Marks a file that exists already, and is looked up next to the inventory first.
IS_FILE = object()
# Marks a folder that the kit creates.
IS_FOLDER = object()


def local_path(value: object) -> str:
    """Return a text or a pathlib path with ~ expanded; raises ValueError with what is accepted.

    The ~ of an unknown user stays, as in a shell: only some commands need the file.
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
    """Do the same, but refuse the ~ of an unknown user instead of creating a folder named so."""
    path = local_path(value)
    user = path.partition("/")[0]
    if user.startswith("~") and not lexists(user):
        raise ValueError(f"~/… for your home folder, as this machine has no user {user[1:]!r}")
    return path


LocalFile = Annotated[str, PlainValidator(local_path), IS_FILE]
LocalFolder = Annotated[str, PlainValidator(path_of_known_user), IS_FOLDER]
