"""Reads whole lines from the access log, in chunks, so that a large log needs little memory."""

from bisect import bisect_left
from collections.abc import Iterable, Iterator
from itertools import chain

from roles.agent.access_log.requests import time_of
from roles.agent.machine.files import Files

CHUNK, LOOKAHEAD_BYTES = 1024 * 1024, 16 * 1024


class Reader:
    """Reads the log and its rotated copy. `position` is where to continue, as "INODE OFFSET"."""

    def __init__(self, files: Files, log: str, position: str) -> None:
        self._files, self._log, self.position = files, log, position

    def lines(self, back: int = 0) -> Iterator[bytes]:
        """Yield the lines after `position`, or with `back`, those in this many bytes before it."""
        inode, offset = map(int, self.position.split())
        for path in (f"{self._log}.1", self._log):
            status = self._files.status(path)
            if status is None or (status.inode != inode and (back or path != self._log)):
                continue
            # After a rotation, read the new file from the beginning.
            at = offset if status.inode == inode and offset <= status.size else 0
            start, end = (max(0, at - back), at) if back else (at, status.size)
            for line in lines_between(self._files, path, start, end):
                start += len(line) + 1
                yield line
            self.position = f"{status.inode} {start}"


def chunks_between(files: Files, path: str, start: int, end: int) -> Iterator[bytes]:
    while start < end and (chunk := files.read(path, start, min(CHUNK, end - start))):
        start += len(chunk)
        yield chunk


def blocks_of(chunks: Iterable[bytes]) -> Iterator[list[bytes]]:
    """Yield the lines that each chunk completes."""
    rest = b""
    for chunk in chunks:
        *lines, rest = (rest + chunk).split(b"\n")
        yield lines


def lines_between(files: Files, path: str, start: int, end: int) -> Iterator[bytes]:
    return chain.from_iterable(blocks_of(chunks_between(files, path, start, end)))


def first_time(lines: Iterable[bytes]) -> float | None:
    return next(filter(None, map(time_of, lines)), None)


def offset_of(files: Files, path: str, time: float) -> int:
    """Return where a file reaches a Unix time. Damaged lines can make the offset too low."""

    def is_later(offset: int) -> bool:
        first = first_time(lines_between(files, path, offset, offset + LOOKAHEAD_BYTES))
        return first is None or first >= time

    status = files.status(path)
    return bisect_left(range(status.size if status else 0), True, key=is_later)
