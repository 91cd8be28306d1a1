"""Reads ZIP archives with bounded memory, even if their headers give false sizes or counts."""

import os
import struct
import zlib
from collections.abc import Iterator
from contextlib import contextmanager
from io import RawIOBase
from pathlib import Path
from typing import IO, Any
from zipfile import ZIP_DEFLATED, ZIP_STORED, BadZipFile, ZipFile, ZipInfo

from roles.app.limits import LIST_SIZE, MB, MOST_FILES, LimitError, check_size
from roles.engine.short_messages import shortened

# The exceptions raised for a file that is not a ZIP archive, is damaged, or exceeds a limit.
UNREADABLE = (
    *(BadZipFile, LookupError, EOFError, RuntimeError, ValueError, OverflowError),
    *(struct.error, zlib.error, LimitError),
)
# The signature that starts each entry of the central directory (the archive's list of files).
DIRECTORY_ENTRY_SIGNATURE = b"PK\x01\x02"
# The bit in an entry's flags that marks the entry as encrypted.
ENCRYPTED = 1
# A local file header precedes each file's data. HEADER_SIZE is the size of its fixed part. At
# offset LENGTHS_AT, the header holds the lengths of the file name and of the extra field.
HEADER_SIZE, LENGTHS_AT = 30, 26


class _DirectoryLimitingStream:
    """A stream wrapper that rejects an oversized central directory before zipfile parses it.

    The wrapper counts the entries itself, because the count that the archive declares may be wrong.
    """

    def __init__(self, stream: IO[bytes]) -> None:
        self._stream, self.is_listing = stream, True

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)

    def read(self, size: int = -1) -> bytes:
        if not self.is_listing:
            return self._stream.read(size)
        if (
            size > LIST_SIZE
            or (content := self._stream.read(size)).count(DIRECTORY_ENTRY_SIGNATURE) > MOST_FILES
        ):
            raise LimitError(f"at most {MOST_FILES:,} files, in a list of {LIST_SIZE // MB} MB")
        return content


def read_archive(stream: Any) -> ZipFile:
    """Return the archive in a seekable stream; raises one of UNREADABLE."""
    guarded = _DirectoryLimitingStream(stream)
    archive = ZipFile(guarded)
    guarded.is_listing = False
    for entry in archive.infolist():
        # Reject encryption, and any compression other than Deflate. Java can't read such entries,
        # and zipfile would decompress bzip2 or LZMA without a size limit.
        if entry.compress_type not in (ZIP_STORED, ZIP_DEFLATED) or entry.flag_bits & ENCRYPTED:
            raise LimitError(
                f"only files that Java can unpack, unlike {shortened(entry.filename)}, which is "
                "encrypted or not compressed with Deflate"
            )
    return archive


@contextmanager
def open_archive(path: Path) -> Iterator[ZipFile]:
    with path.open("rb") as stream, read_archive(stream) as archive:
        yield archive


def read_entry(archive: ZipFile, name: str, limit: int) -> bytes:
    """Return an entry's content; raises LimitError if its declared size exceeds `limit`.

    ZipFile.read is avoided because it can decompress more data than the entry declares.
    """
    size = archive.getinfo(name).file_size
    check_size(size, limit)
    with archive.open(name) as entry:
        return entry.read(size)


class Section(RawIOBase):
    """A byte range of an open file, readable like a separate file."""

    def __init__(self, file: IO[bytes], start: int, size: int) -> None:
        self._file, self.start, self.size, self._position = file, start, size, 0

    def readable(self) -> bool:
        return True

    def seekable(self) -> bool:
        return True

    def seek(self, offset: int, whence: int = os.SEEK_SET) -> int:
        self._position = max(0, offset + (0, self._position, self.size)[whence])
        return self._position

    def readinto(self, buffer: Any) -> int:
        size = max(0, min(len(buffer), self.size - self._position))
        content = os.pread(self._file.fileno(), size, self.start + self._position)
        buffer[: len(content)] = content
        self._position += len(content)
        return len(content)


def stored_entry(jar: IO[bytes], entry: ZipInfo) -> Section:
    """Return a stream for an entry that is stored in the JAR without compression.

    The stream reads directly from the JAR, so it seeks faster than a stream from ZipFile.open.
    """
    lengths = Section(jar, entry.header_offset + LENGTHS_AT, 4).readall().ljust(4, b"\0")
    start = entry.header_offset + HEADER_SIZE + sum(struct.unpack("<HH", lengths))
    return Section(jar, start, entry.file_size)
