"""Reads the local files listed in the settings `app_files` and `app_env_file`.

A missing file is treated as empty, so that commands other than a deploy work without the files. A
deploy detects missing files with `missing_file_error`.
"""

from collections.abc import Mapping
from functools import cache
from hashlib import sha256
from io import BytesIO
from os import R_OK, access
from os.path import isfile
from pathlib import Path
from zipfile import ZipFile

from roles.app.classes import CLASSES
from roles.app.documents import Document, read_documents
from roles.app.env_file import EnvFile, parse_env_file
from roles.app.limits import MB, LimitError
from roles.engine.errors import RefusedError

# The size limit is low because the files are sent to the hosts inside a script, and each stored
# revision (a release plus its settings) has a copy.
MOST_BYTES = 4 * MB
SUM_LENGTH = 12


def missing_file_error(app_files: Mapping[str, str], env_file: str) -> str | None:
    """Report the first file that this machine can't read; None if it can read all."""
    named = [("app_files", path) for path in app_files.values()]
    if env_file:
        named.append(("app_env_file", env_file))
    for setting, path in named:
        if not isfile(path):
            return f"{setting} names {path!r}, but this machine has no such file."
        if not access(path, R_OK):
            return f"{setting} names {path!r}, which can't be read: make it readable."
    return None


@cache
def _content(path: str) -> bytes:
    """Read a file once per command, so that all servers get the same content."""
    if not (isfile(path) and access(path, R_OK)):
        return b""
    with Path(path).open("rb") as file:
        return file.read(MOST_BYTES + 1)


def read_app_files(app_files: Mapping[str, str]) -> dict[str, bytes]:
    """Return each file's content by its name on the servers; raises RefusedError."""
    files = {name: _content(path) for name, path in sorted(app_files.items())}
    if sum(map(len, files.values())) > MOST_BYTES:
        raise RefusedError(
            f"app_files are larger than {MOST_BYTES // MB} MB together: expected configuration "
            "and keys. Put data into the JAR, or into one of app_folders."
        )
    return files


def files_sum(files: Mapping[str, bytes]) -> str:
    """Return a checksum of the files' names and contents; "" if there are none."""
    lines = "".join(f"{name} {sha256(content).hexdigest()}\n" for name, content in files.items())
    return sha256(lines.encode()).hexdigest()[:SUM_LENGTH] if files else ""


def configuration_in(files: Mapping[str, bytes]) -> tuple[Document, ...]:
    """Parse the Spring configuration files among `files`, such as application-prod.yml.

    Raises RefusedError if they exceed a limit.
    """
    return _documents(tuple((name, files[name]) for name in files if "/" not in name))


@cache
def _documents(files: tuple[tuple[str, bytes], ...]) -> tuple[Document, ...]:
    # Spring finds configuration files in a folder by the same rules as in a JAR. So pack the files
    # into an in-memory JAR, which `read_documents` can parse.
    with ZipFile(BytesIO(), "w") as archive:
        for name, content in files:
            archive.writestr(CLASSES[0] + name, content)
        try:
            return read_documents(archive, shown_as="app_files")
        except LimitError as error:
            raise RefusedError(f"app_files: expected {error}.") from None


def read_env_file(path: str) -> EnvFile:
    """Parse a .env file. Raises RefusedError, whose message never includes the file's content."""
    return _env_file(path, _content(path))


@cache
def _env_file(path: str, content: bytes) -> EnvFile:
    if len(content) > MOST_BYTES:
        raise RefusedError(
            f"{path} (app_env_file) is larger than {MOST_BYTES // MB} MB: expected only variables."
        )
    return parse_env_file(path, content)
