"""The files that an app finds on its class path: its own, and those of its libraries."""

import re
from functools import cached_property
from io import BytesIO
from zipfile import ZipFile

from roles.app.artifact import UNREADABLE
from roles.app.classes import CLASSES
from roles.app.migrations.migration import Migration, checksum_of, opaque

# The last record of a ZIP archive, and where it has the position of the list of files.
END_RECORD, POSITION = b"PK\x05\x06", slice(16, 20)
LARGEST_FILE = 256 * 2**20
# What an unreadable changelog may include.
INCLUDED = (".csv", ".groovy", ".json", ".sql", ".xml", ".yaml", ".yml")
PREFIX = re.compile(r"^(optional:)?(classpath\*?:)?/*")


class UnreadableError(Exception):
    """A file is missing, damaged or too large."""


def on_class_path(location: str) -> str:
    """Return a location without `classpath:`; one that is elsewhere keeps its prefix."""
    return PREFIX.sub("", location.replace("\\", "/"))


class ClassPath:
    """Opens only those libraries that have a file that is asked for."""

    def __init__(self, archive: ZipFile) -> None:
        self._archive = archive
        self._files = {
            name.split("/", 2)[2]: (archive, name)
            for name in archive.namelist()
            if name.startswith(CLASSES) and not name.endswith("/")
        }

    def under(self, prefix: str) -> list[str]:
        """Return the paths that start with a prefix, sorted."""
        self._open_libraries(prefix)
        return sorted(path for path in self._files if path.startswith(prefix))

    def has(self, path: str) -> bool:
        if path not in self._files:
            self._open_libraries(path)
        return path in self._files

    def read(self, path: str) -> bytes:
        """Return a file's content, or raise UnreadableError."""
        if not self.has(path):
            raise UnreadableError
        archive, name = self._files[path]
        if archive.getinfo(name).file_size > LARGEST_FILE:
            raise UnreadableError
        try:
            return archive.read(name)
        except UNREADABLE:
            raise UnreadableError from None

    def text(self, path: str) -> str:
        """Return a file's text without a byte order mark, with Unix line endings."""
        text = self.read(path).decode("utf-8-sig", errors="replace")
        return text.replace("\r\n", "\n").replace("\r", "\n")

    def opaque(self, place: str) -> Migration:
        """Return a placeholder whose checksum covers the files that the location may include."""
        folder = place.partition("{")[0]
        checksums = [
            (path, archive.getinfo(name).CRC)
            for path, (archive, name) in sorted(self._files.items())
            if path.startswith(folder) or path.lower().endswith(INCLUDED)
        ]
        return opaque(place, checksum_of(repr(checksums)))

    @cached_property
    def _unopened(self) -> dict[str, bytes]:
        """The libraries' lists of files, as bytes: to search them is much faster than to parse."""
        lists = {}
        for name in self._archive.namelist():
            if name.endswith(".jar") and not name.startswith(CLASSES):
                content = self._archive.read(name)
                end = content[content.rfind(END_RECORD) :]
                if end.startswith(END_RECORD):
                    lists[name] = content[int.from_bytes(end[POSITION], "little") :]
        return lists

    def _open_libraries(self, prefix: str) -> None:
        wanted = prefix.encode(errors="replace")
        for library in [name for name, files in self._unopened.items() if wanted in files]:
            del self._unopened[library]
            archive = ZipFile(BytesIO(self._archive.read(library)))
            for name in archive.namelist():
                if not name.endswith("/"):
                    self._files.setdefault(name, (archive, name))
