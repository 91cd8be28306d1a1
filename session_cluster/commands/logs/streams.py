"""Receives the entries that the hosts find, and merges them in the order of time."""

import heapq
import math
from collections.abc import Callable, Iterator, Sequence
from time import monotonic
from typing import NamedTuple

import gevent
from gevent.queue import Queue
from paramiko import SSHException
from pyinfra.api import Host

from roles.agent.log_search.search import CAUGHT_UP, ENTRY, PROBLEM, Entry, decoded
from roles.agent.queries.search_log import POLL_SECONDS, Log, Search
from roles.agent.slots.layout import Layout
from roles.engine.agent import variables_of
from roles.engine.declared_script import Script
from roles.engine.ssh.streaming import stream_query
from roles.engine.ssh.sudo import SUDO_ADVICE
from session_cluster.shared.output.shell_run import LOST, NO_EXIT_CODE

# When this many entries wait for their turn, the host has to wait too. That bounds the memory.
QUEUE_LENGTH = 1000
# A new entry waits this long for earlier entries from other hosts, which can take over two polls.
HOLD_SECONDS = 3 * POLL_SECONDS
PAUSE_SECONDS = 0.05
STREAM_LOG_SCRIPT = Script(
    "session_cluster/commands/logs/scripts/stream_log.sh", inputs="since until pattern last follows"
)


class Found(NamedTuple):
    """An entry, and the name of its host."""

    host: str
    entry: Entry


class Stream:
    """The search of one log on one host. It calls `report` for each problem."""

    def __init__(self, host: Host, report: Callable[[str], None]) -> None:
        self._host, self._report = host, report
        # The first None follows the entries that existed at the start.
        self._queue: Queue[Found | None] = Queue(QUEUE_LENGTH)
        self._other_line = ""
        self._is_caught_up = False
        self._has_ended = False

    @property
    def is_exhausted(self) -> bool:
        return self._has_ended and self._queue.empty()

    def run(self, layout: Layout, log: Log, search: Search) -> None:
        try:
            result = stream_query(
                self._host, STREAM_LOG_SCRIPT, variables_of(layout, log, search), self._take
            )
            if result.code:
                reason = self._other_line or result.errors.decode()
                advice = f". {SUDO_ADVICE}" if reason.startswith("sudo") else ""
                self._fail(LOST if result.code == NO_EXIT_CODE else reason + advice)
        except (OSError, EOFError, SSHException):
            self._fail(LOST)
        except Exception as error:
            self._fail(repr(error))
        self._queue.put(None)
        self._has_ended = True

    def existing(self) -> Iterator[Found]:
        return iter(self._queue.get, None)

    def arrived(self) -> list[Found]:
        return list(filter(None, (self._queue.get() for _ in range(self._queue.qsize()))))

    def _take(self, line: str) -> None:
        if line.startswith(ENTRY):
            self._queue.put(Found(self._host.name, decoded(line)))
        elif line.startswith(PROBLEM):
            self._fail(line.removeprefix(PROBLEM))
        elif line != CAUGHT_UP:
            self._other_line = line
        elif not self._is_caught_up:
            self._is_caught_up = True
            self._queue.put(None)

    def _fail(self, reason: str) -> None:
        self._report(f"{self._host.name}: {reason}")


def existing_entries(streams: Sequence[Stream]) -> Iterator[Found]:
    return heapq.merge(*(each.existing() for each in streams), key=_time_of)


def new_entries(streams: Sequence[Stream]) -> Iterator[Found]:
    """Yield the entries that follow the existing ones.

    A host that is silent, or whose clock is wrong, delays no other host.
    """
    # The entries in the order of arrival, each with the moment at which its wait ends.
    held: list[tuple[float, Found]] = []
    while held or not all(each.is_exhausted for each in streams):
        gevent.sleep(PAUSE_SECONDS)
        now = monotonic()
        held += [(now + HOLD_SECONDS, found) for each in streams for found in each.arrived()]
        latest = max((_time_of(found) for due, found in held if due <= now), default=-math.inf)
        yield from sorted((found for _, found in held if _time_of(found) <= latest), key=_time_of)
        held = [(due, found) for due, found in held if _time_of(found) > latest]


def _time_of(found: Found) -> float:
    return found.entry.time
