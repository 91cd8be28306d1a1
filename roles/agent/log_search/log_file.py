"""Reads the access log's files, rotated or not, and skips what lies outside a period."""

import zlib
from collections.abc import Iterable, Iterator
from itertools import chain, pairwise
from posixpath import split, splitext

from roles.agent.access_log.reading import (
    CHUNK,
    LOOKAHEAD_BYTES,
    blocks_of,
    chunks_between,
    first_time,
    lines_between,
    offset_of,
)
from roles.agent.machine.errors import FailedError
from roles.agent.machine.files import Files, Status

COMPRESSED = (".gz", ".xz", ".bz2", ".zst", ".lz4", ".zip")
GZIP_FORMAT = 16 + zlib.MAX_WBITS
# A search for the last lines goes backwards through a file in sections of this size.
SECTION_BYTES = 4 * CHUNK
Blocks = Iterator[list[bytes]]


class LogFile:
    """One file of the access log, up to the size that it had at the start."""

    def __init__(self, files: Files, path: str, status: Status) -> None:
        self._files, self.path, self.status = files, path, status

    def first_time(self) -> float | None:
        """Return the time of the first line; None if the file's start is damaged."""
        start = chunks_between(self._files, self.path, 0, LOOKAHEAD_BYTES)
        try:
            chunks = decompressed(self.path, start) if is_compressed(self.path) else start
            return first_time(chain.from_iterable(blocks_of(chunks)))
        except zlib.error:
            return None

    def sections(self, since: float, until: float) -> Iterator[Blocks]:
        """Divide the part of the file that may be in a period into sections, the newest first."""
        if is_compressed(self.path):
            yield self.blocks(since)
            return
        start, end = self._offset_of(since), self._offset_after(until)
        cuts = map(self._line_start, range(end - SECTION_BYTES, start, -SECTION_BYTES))
        for later, earlier in pairwise(chain([end], cuts, [start])):
            yield blocks_of(self._chunks(earlier, later))

    def blocks(self, since: float) -> Blocks:
        """Yield the lines from a time on, and in a compressed file the earlier ones too."""
        if is_compressed(self.path):
            return blocks_of(decompressed(self.path, self._chunks(0, self.status.size)))
        return blocks_of(self._chunks(self._offset_of(since), self.status.size))

    def _offset_of(self, time: float) -> int:
        self._follow_rotation()
        return self._line_start(offset_of(self._files, self.path, time))

    def _offset_after(self, time: float) -> int:
        offset = self._offset_of(time)
        following = lines_between(self._files, self.path, offset, offset + LOOKAHEAD_BYTES)
        # If damaged lines have misled the binary search, skip nothing.
        return offset if first_time(following) else self.status.size

    def _line_start(self, offset: int) -> int:
        """Return the start of the first line at or after an offset."""
        if not offset:
            return 0
        following = self._files.read(self.path, offset - 1, LOOKAHEAD_BYTES) or b""
        return min(offset + max(0, following.find(b"\n")), self.status.size)

    def _chunks(self, start: int, end: int) -> Iterator[bytes]:
        for offset in range(start, end, CHUNK):
            self._follow_rotation()
            yield from chunks_between(self._files, self.path, offset, min(offset + CHUNK, end))

    def _follow_rotation(self) -> None:
        """Find the file again if logrotate has renamed it."""
        if self._is_at(self.path):
            return
        folder = split(self.path)[0]
        paths = (f"{folder}/{name}" for name in self._files.names(folder))
        renamed = next(filter(self._is_at, paths), None)
        if renamed is None:
            raise FailedError("it was rotated during the search: run the command again")
        self.path = renamed

    def _is_at(self, path: str) -> bool:
        status = self._files.status(path)
        return status is not None and status.inode == self.status.inode


def log_files(files: Files, log: str) -> list[LogFile]:
    """Return the log and its rotated copies."""
    folder, name = split(log)
    # logrotate may add anything before or after the extension, and move a copy to a subfolder.
    folders = [folder, *filter(files.is_folder, (f"{folder}/{it}" for it in files.names(folder)))]
    stem = splitext(name)[0]
    paths = [f"{it}/{each}" for it in folders for each in files.names(it) if each.startswith(stem)]
    # While logrotate compresses a file, both copies exist.
    whole = (each for each in paths if not is_compressed(each) or splitext(each)[0] not in paths)
    return [LogFile(files, path, status) for path in whole if (status := files.status(path))]


def is_compressed(path: str) -> bool:
    return path.endswith(COMPRESSED)


def decompressed(path: str, chunks: Iterable[bytes]) -> Iterator[bytes]:
    """Decompress a file in chunks of bounded size; raises zlib.error if that is impossible."""
    if not path.endswith(".gz"):
        raise zlib.error("only gzip is supported, so unpack it or search it with `exec`")
    gzip = zlib.decompressobj(GZIP_FORMAT)
    for chunk in chunks:
        while chunk:
            if gzip.eof:
                gzip = zlib.decompressobj(GZIP_FORMAT)
            yield gzip.decompress(chunk, CHUNK)
            chunk = gzip.unused_data if gzip.eof else gzip.unconsumed_tail
    yield gzip.flush()
    if not gzip.eof:
        raise zlib.error("the file is incomplete")
