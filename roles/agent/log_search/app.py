"""Searches all that the app has logged: its journal and its own files."""

import heapq
import math
import zlib
from collections import deque
from collections.abc import Iterable, Iterator, Sequence

from roles.agent.log_search.app_file import TOLERANCE_SECONDS, AppLogFile, logs_among
from roles.agent.log_search.copies import Copies
from roles.agent.log_search.finding import possible_logs_of_app
from roles.agent.log_search.journal import JournalSearch
from roles.agent.log_search.log_file import is_compressed
from roles.agent.log_search.search import PROBLEM, Criteria, Entry
from roles.agent.machine.machine import Machine
from roles.agent.slots.layout import Layout

# How often a search that follows the log looks for new files.
FINDING_SECONDS = 5


class AppLogSearch:
    """Finds the entries of one app. Reports a file that can't be read, and goes on."""

    def __init__(self, machine: Machine, layout: Layout, criteria: Criteria) -> None:
        self._machine, self._layout, self._criteria = machine, layout, criteria
        self._journal, self._copies = JournalSearch(machine, layout.app_name, criteria), Copies()
        self._find_paths()
        self._files = logs_among(machine.files, self._paths, criteria.since)
        self._read_bytes = {file.status.inode: file.status.size for file in self._files}

    def all(self) -> Iterator[Entry]:
        since = self._criteria.since
        in_files = (self._matching(file, file.entries_since(since)) for file in self._files)
        return self._merged([self._journal.all(), *in_files])

    def last(self, count: int) -> deque[Entry]:
        found: list[Sequence[Entry]] = [self._journal.last(count)]
        for file in self._files:
            # A log that has enough entries makes all earlier ones unnecessary.
            starts = (each[0].time for each in found if each and len(each) == count)
            since = max(starts, default=self._criteria.since) - TOLERANCE_SECONDS
            if count and file.latest >= since:
                found.append(self._last_in(file, count, since))
        return deque(self._merged(found), maxlen=count)

    def new(self) -> Iterator[Entry]:
        """Yield the entries since the previous call, or since the start of the search."""
        now = self._machine.clock.now()
        if now >= self._found_at + FINDING_SECONDS:
            self._find_paths()
        files = logs_among(self._machine.files, self._paths, self._criteria.until)
        appended = (self._appended(file, now) for file in files if not is_compressed(file.path))
        return self._merged([self._journal.new(), *appended])

    def _find_paths(self) -> None:
        self._paths = possible_logs_of_app(self._machine, self._layout)
        self._found_at = self._machine.clock.now()

    def _last_in(self, file: AppLogFile, count: int, since: float) -> deque[Entry]:
        for start in file.starts(since):
            found = deque(self._matching(file, file.entries(start)), maxlen=count)
            if len(found) == count:
                break
        return found

    def _appended(self, file: AppLogFile, now: float) -> Iterator[Entry]:
        # A rotated file keeps its inode, and a truncated one begins again.
        start = self._read_bytes.get(file.status.inode, 0)
        self._read_bytes[file.status.inode] = file.status.size
        entries = file.entries(start if start <= file.status.size else 0, now)
        return self._matching(file, entries, until=math.inf)

    def _matching(
        self, file: AppLogFile, entries: Iterable[Entry], until: float = 0
    ) -> Iterator[Entry]:
        since, until = self._criteria.since, until or self._criteria.until
        try:
            for time, lines in entries:
                if since <= time < until and any(map(self._criteria.pattern.search, lines)):
                    yield Entry(time, [f"{file.path}: {line}" for line in lines])
        except zlib.error as error:
            self._machine.say(f"{PROBLEM}can't read all of {file.path}: {error}")

    def _merged(self, logs: Iterable[Iterable[Entry]]) -> Iterator[Entry]:
        merged = heapq.merge(*logs, key=lambda entry: entry.time)
        return (entry for entry in merged if not self._copies.is_copy(entry))
