"""Reads files from the app's class path, which covers its own resources and its nested JARs."""

import re
from collections.abc import Iterator
from io import TextIOWrapper
from os import SEEK_END
from typing import IO, Any
from zipfile import ZIP_STORED, ZipFile, ZipInfo

from roles.app.archive import UNREADABLE, read_archive, read_entry, stored_entry
from roles.app.classes import CLASSES
from roles.app.limits import (
    ALL_MIGRATIONS_SIZE,
    LIST_SIZE,
    MB,
    MIGRATION_SIZE,
    MOST_FILES,
    LimitError,
    check_size,
)
from session_cluster.features.migrations.analysis.migration import (
    Migration,
    checksum_of,
    checksum_of_parts,
    opaque,
)

# A ZIP archive ends with a record that starts with the signature END_RECORD. Within that record,
# the bytes at DIRECTORY_OFFSET give the position of the central directory (the list of files).
END_RECORD, DIRECTORY_OFFSET = b"PK\x05\x06", slice(16, 20)
# The maximum size of the end record, including the archive's comment.
END_SIZE = 22 + 2**16
# The extensions of the files that a Liquibase changelog can include.
INCLUDED = (".csv", ".groovy", ".json", ".sql", ".xml", ".yaml", ".yml")
PREFIX = re.compile(r"^(optional:)?(classpath\*?:)?/*")


class UnreadableError(Exception):
    """A file is missing, damaged or too large."""


def on_class_path(location: str) -> str:
    """Return a location without its `classpath:` prefix. A prefix such as `filesystem:` is kept."""
    return PREFIX.sub("", location.replace("\\", "/"))


class ClassPath:
    """The files on the class path. A nested JAR is opened only if it may have a requested file."""

    def __init__(self, archive: ZipFile, jar: IO[bytes]) -> None:
        """Index the app's own files. `jar` is the file behind `archive`, and must stay open."""
        self._archive, self._jar, self._left = archive, jar, ALL_MIGRATIONS_SIZE
        self._unopened = [
            entry
            for entry in archive.infolist()
            if entry.filename.endswith(".jar") and not entry.filename.startswith(CLASSES)
        ]
        self._listed = 0
        self._files = {
            name.split("/", 2)[2]: (archive, name)
            for name in archive.namelist()
            if name.startswith(CLASSES) and not name.endswith("/")
        }

    def under(self, prefix: str) -> list[str]:
        """Return the paths that start with a prefix, sorted."""
        self._open_libraries(prefix)
        return sorted(path for path in self._files if path.startswith(prefix))

    def own(self, pattern: re.Pattern[str]) -> list[str]:
        """Return the matching paths among the app's own files."""
        own = (path for path, (archive, _) in self._files.items() if archive is self._archive)
        return sorted(filter(pattern.search, own))

    def ending_with(self, suffix: str) -> list[str]:
        self._open_libraries(suffix)
        return sorted(path for path in self._files if path.endswith(suffix))

    def has(self, path: str) -> bool:
        if path not in self._files:
            self._open_libraries(path)
        return path in self._files

    def read(self, path: str) -> bytes:
        """Return a file's content, or raise UnreadableError."""
        if not self.has(path):
            raise UnreadableError
        archive, name = self._files[path]
        try:
            content = read_entry(archive, name, min(MIGRATION_SIZE, self._left))
        except UNREADABLE:
            raise UnreadableError from None
        self._left -= len(content)
        return content

    def checksum(self, path: str) -> str:
        """Return a file's checksum, ignoring line endings. The file may have any size."""
        try:
            return checksum_of_parts(part.replace("\n", "") for part in self._parts(path))
        except UNREADABLE:
            raise UnreadableError from None

    def _parts(self, path: str) -> Iterator[str]:
        archive, name = self._files[path]
        with TextIOWrapper(archive.open(name), "utf-8-sig", errors="replace") as text:
            while part := text.read(MB):
                yield part

    def text(self, path: str, encoding: str = "") -> str:
        """Return a file's text without a byte order mark, with Unix line endings."""
        try:
            text = self.read(path).decode(encoding or "utf-8", "replace").removeprefix("\ufeff")
        except LookupError:
            raise UnreadableError from None
        return text.replace("\r\n", "\n").replace("\r", "\n")

    def opaque(self, place: str) -> Migration:
        """Return a placeholder for database migrations that the kit can't read.

        `place` is the file or folder of these migrations, such as a malformed Liquibase changelog.
        Another example is the Flyway location db/{vendor}, if the database vendor is unknown.

        If the placeholder's checksum changes between releases, the kit assumes a pending migration.
        """
        folder = place.partition("{")[0]
        # The kit doesn't know which files hold the migrations. So checksum the files under
        # `folder`, plus the files of every type that a changelog can include.
        checksums = [
            (path, archive.getinfo(name).CRC)
            for path, (archive, name) in sorted(self._files.items())
            if path.startswith(folder) or path.lower().endswith(INCLUDED)
        ]
        return opaque(place, checksum_of(repr(checksums)))

    def _open_libraries(self, prefix: str) -> None:
        wanted = prefix.encode(errors="replace")
        for library in list(self._unopened):
            files = self._central_directory(library)
            if not files or wanted not in files:
                continue
            self._unopened.remove(library)
            archive = read_archive(self._stream(library))
            self._listed += len(archive.infolist())
            if self._listed > MOST_FILES:
                raise LimitError(f"at most {MOST_FILES:,} files")
            for name in archive.namelist():
                if not name.endswith("/"):
                    self._files.setdefault(name, (archive, name))

    def _central_directory(self, library: ZipInfo) -> bytes:
        """Return a nested JAR's central directory (its list of files), unparsed.

        Searching these bytes for a name is much faster than opening the JAR with zipfile.
        """
        with self._stream(library) as stream:
            stream.seek(-min(END_SIZE, library.file_size), SEEK_END)
            _, record, fields = stream.read(END_SIZE).rpartition(END_RECORD)
            if not record:
                return b""
            size = library.file_size - stream.seek(
                int.from_bytes((record + fields)[DIRECTORY_OFFSET], "little")
            )
            check_size(size, LIST_SIZE)
            return bytes(stream.read(max(0, size)))

    def _stream(self, library: ZipInfo) -> Any:
        if library.compress_type == ZIP_STORED:
            return stored_entry(self._jar, library)
        return self._archive.open(library)
