"""Reads the Spring configuration and the names of the libraries from an installed release."""

import os
import re
import zlib
from io import BufferedReader, RawIOBase
from os.path import basename
from typing import Any, NamedTuple
from zipfile import BadZipFile, ZipFile

from roles.agent.machine.errors import FailedError
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots.candidate import file_lines
from roles.agent.slots.layout import Layout

# An extracted JAR has its classes at the root. Names with spaces don't fit into `file_lines`.
CONFIGURATION = re.compile(r"(?:(?:BOOT|WEB)-INF/classes/)?(\S+\.(?:properties|ya?ml))")
# A file with another name matters only if the app imports it, unlike a file of translations.
RELEVANT_NAME = re.compile(r"(config/)?application[^/]*")
RELEVANT_CONTENT = re.compile(rb"(?m)^spring[.:]")
BUFFER_BYTES = 2**16


class ReleaseQuery(NamedTuple):
    """The name of the release to read."""

    release: str


class ReleaseContent(NamedTuple):
    """The reply. `lines` has each file's name on the class path, and its base64 content."""

    lines: str
    libraries: tuple[str, ...]


class _HostFile(RawIOBase):
    """A seekable stream over `Files`, because a JAR may be too large for a small host's memory."""

    def __init__(self, files: Files, path: str, size: int) -> None:
        self._files, self._path, self._size, self._position = files, path, size, 0

    def readable(self) -> bool:
        return True

    def seekable(self) -> bool:
        return True

    def seek(self, offset: int, whence: int = os.SEEK_SET) -> int:
        self._position = max(0, offset + (0, self._position, self._size)[whence])
        return self._position

    def readinto(self, buffer: Any) -> int:
        content = self._files.read(self._path, self._position, len(buffer)) or b""
        buffer[: len(content)] = content
        self._position += len(content)
        return len(content)


def main(machine: Machine, layout: Layout, asked: ReleaseQuery) -> ReleaseContent:
    files, folder = machine.files, f"{layout.releases}/{asked.release}"
    path = f"{folder}/app.war" if files.exists(f"{folder}/app.war") else f"{folder}/app.jar"
    if not (status := files.status(path)):
        raise FailedError(f"{path} is missing")
    try:
        with ZipFile(BufferedReader(_HostFile(files, path, status.size), BUFFER_BYTES)) as archive:
            names = [*archive.namelist(), *files.names(f"{folder}/lib")]
            libraries = tuple(basename(name) for name in names if name.endswith(".jar"))
            return ReleaseContent(file_lines(_configuration_files(archive)), libraries)
    except (BadZipFile, EOFError, zlib.error):
        raise FailedError(f"{path} is damaged") from None


def _configuration_files(archive: ZipFile) -> dict[str, bytes]:
    matches = filter(None, map(CONFIGURATION.fullmatch, archive.namelist()))
    contents = ((match[1], archive.read(match[0])) for match in matches)
    return {
        name: content
        for name, content in contents
        if RELEVANT_NAME.fullmatch(name) or RELEVANT_CONTENT.search(content)
    }
