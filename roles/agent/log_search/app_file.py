"""Reads a file to which an app logs, or a rotated copy of one."""

import math
import stat
import zlib
from collections import deque
from collections.abc import Iterable, Iterator
from contextlib import suppress
from itertools import chain, islice

from roles.agent.access_log.reading import blocks_of
from roles.agent.log_search.entries import LEVEL, entries_in, without_colours, written_time
from roles.agent.log_search.log_file import decompressed, is_compressed
from roles.agent.log_search.search import Entry
from roles.agent.machine.files import Files, Status, as_text

# Small, because a search reads all files of its period side by side.
CHUNK = 32 * 1024
# All time zones differ by a multiple of this.
ZONE_SECONDS = 15 * 60
# A file's mtime comes from a coarser clock than the JVM's times, and may follow them with a delay.
TOLERANCE_SECONDS = 5


class AppLogFile:
    """A file of the app, up to the size that it had when it was found."""

    def __init__(self, files: Files, path: str, status: Status) -> None:
        self._files, self.path, self.status = files, path, status
        self.latest = status.modified + TOLERANCE_SECONDS
        self.zone_shift = 0

    def is_log(self) -> bool:
        """Return whether the file's start has an entry with a time and a level."""
        try:
            lines = _lines_in(islice(self._chunks(0), 2))
            return any(LEVEL.search(line) and self._time_of(line) for line in lines)
        except zlib.error:
            # A search must report a compressed file that it can't read.
            return True

    def observed_zone_shift(self) -> int:
        """Compare the last entry's time with the mtime, because a JVM may have its own zone."""
        for time in deque(self._times(max(0, self.status.size - 4 * CHUNK)), maxlen=1):
            difference = self.status.modified - time
            shift = round(difference / ZONE_SECONDS) * ZONE_SECONDS
            if abs(difference - shift) < TOLERANCE_SECONDS:
                return shift
        return 0

    def starts(self, since: float) -> Iterator[int]:
        """Yield ever earlier offsets. All entries since the given time follow the last one."""
        length = CHUNK
        while length < self.status.size and not is_compressed(self.path):
            start = self.status.size - length
            yield start
            if next(self._times(start), since) < since:
                return
            length *= 4
        yield 0

    def entries_since(self, since: float) -> Iterator[Entry]:
        return (each for each in self.entries(min(self.starts(since))) if each.time >= since)

    def entries(self, start: int, time: float = -math.inf) -> Iterator[Entry]:
        """Yield the entries from an offset on. The lines before the first heading get `time`."""
        for lines in entries_in(_lines_in(self._chunks(start))):
            time = self._time_of(lines[0]) or time
            yield Entry(time, lines)

    def _times(self, start: int) -> Iterator[float]:
        return filter(None, map(self._time_of, _lines_in(self._chunks(start))))

    def _time_of(self, line: str) -> float | None:
        return written_time(line, self.latest, self.zone_shift)

    def _chunks(self, start: int) -> Iterator[bytes]:
        size = self.status.size
        chunks = (
            self._files.read_untrusted(self.path, min(CHUNK, size - offset), offset)
            for offset in range(start, size, CHUNK)
        )
        return decompressed(self.path, chunks) if is_compressed(self.path) else chunks


def _lines_in(chunks: Iterable[bytes]) -> Iterator[str]:
    lines = chain.from_iterable(blocks_of(chunks))
    return (without_colours(as_text(line)) for line in lines if line)


def logs_among(files: Files, paths: Iterable[str], since: float) -> list[AppLogFile]:
    """Return the files that have been written since a time and hold a log, the newest first."""
    found: dict[int, AppLogFile] = {}
    for path in paths:
        with suppress(OSError):
            status = files.status(path, follow_link=False)
            if status and stat.S_ISREG(status.mode):
                found.setdefault(status.inode, AppLogFile(files, path, status))
    logs = [file for file in found.values() if file.latest >= since and file.is_log()]
    logs.sort(key=lambda file: file.latest, reverse=True)
    # A compressed file has the mtime of its rotation.
    newest = next((file for file in logs if not is_compressed(file.path)), None)
    shift = newest.observed_zone_shift() if newest else 0
    for file in logs:
        file.zone_shift = shift
    return logs
