"""Searches nginx's access log, including its rotated files."""

import math
import zlib
from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager
from itertools import compress, islice

from roles.agent.access_log.reading import Reader, first_time
from roles.agent.log_search.log_file import LogFile, log_files
from roles.agent.log_search.search import PROBLEM, Criteria, Entry
from roles.agent.machine.errors import FailedError
from roles.agent.machine.files import as_text
from roles.agent.machine.machine import Machine

# nginx's workers write independently, so a line may follow a slightly later one.
DISORDER_SECONDS = 5
# A damaged line gets the time of one of this many lines before it.
NEIGHBOURS = 20
FOLLOWED_LINES_AT_ONCE = 1000


class AccessLogSearch:
    """Finds the lines of one site. Reports a file that can't be read, and goes on."""

    def __init__(self, machine: Machine, log: str, criteria: Criteria) -> None:
        self._say, self._criteria = machine.say, criteria
        self._since = criteria.since - DISORDER_SECONDS
        self._until = criteria.until + DISORDER_SECONDS
        self._files = log_files(machine.files, log)
        if not self._files:
            raise FailedError(f"{log} doesn't exist: check app_name, or deploy the site")
        ends = (f"{it.status.inode} {it.status.size}" for it in self._files if it.path == log)
        self._reader = Reader(machine.files, log, next(ends, "0 0"))

    def all(self) -> Iterator[Entry]:
        for file in self._files_in_period():
            with self._reporting_problems(file):
                yield from self._matching(file.blocks(self._since))

    def last(self, count: int) -> deque[Entry]:
        found: deque[Entry] = deque()
        for file in reversed(self._files_in_period()):
            with self._reporting_problems(file):
                for section in file.sections(self._since, self._until):
                    if len(found) == count:
                        return found
                    earlier: deque[Entry] = deque(maxlen=count - len(found))
                    with self._reporting_problems(file):
                        earlier.extend(self._matching(section))
                    found.extendleft(reversed(earlier))
        return found

    def new(self) -> Iterator[Entry]:
        """Yield the lines since the previous call, or since the start of the search."""
        lines = self._reader.lines()
        while block := list(islice(lines, FOLLOWED_LINES_AT_ONCE)):
            found = self._containing_pattern(block, self._criteria.until)
            yield from (each for each in found if each.time >= self._criteria.since)

    def _files_in_period(self) -> list[LogFile]:
        """Return the files that may have lines of the period, the oldest first."""
        files = (file for file in self._files if file.status.size)
        starts = {file: file.first_time() for file in files}
        # Each file ends where the next one starts.
        known = [start for start in starts.values() if start]
        earliest = max((start for start in known if start < self._since), default=-math.inf)
        return sorted(
            (
                file
                for file, start in starts.items()
                if (
                    earliest <= start < self._until if start else file.status.modified > self._since
                )
            ),
            key=lambda file: (starts[file] or file.status.modified, file.status.modified),
        )

    def _matching(self, blocks: Iterable[Sequence[bytes]]) -> Iterator[Entry]:
        since, until = self._criteria.since, self._criteria.until
        end = since
        for block in blocks:
            start = first_time(block) or end
            end = first_time(reversed(block)) or start
            if start >= self._until:
                return
            if end >= self._since:
                found = self._containing_pattern(block, start)
                yield from (each for each in found if since <= each.time < until)

    def _containing_pattern(self, block: Sequence[bytes], default_time: float) -> Iterator[Entry]:
        # Most lines don't match, so they pass only through code that is written in C.
        texts = as_text(b"\n".join(block)).split("\n")
        for index in compress(range(len(texts)), map(self._criteria.pattern.search, texts)):
            if text := texts[index].strip("\0"):
                time = first_time(reversed(block[max(0, index - NEIGHBOURS) : index + 1]))
                yield Entry(time or default_time, [text])

    @contextmanager
    def _reporting_problems(self, file: LogFile) -> Iterator[None]:
        try:
            yield
        except (FailedError, zlib.error) as error:
            self._say(f"{PROBLEM}can't read all of {file.path}: {error}")
