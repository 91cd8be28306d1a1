"""Aggregates a part of the access log on the host, so that a large log gives a small reply."""

from bisect import bisect_left
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from roles.agent.access_log.requests import (
    ABANDONED,
    NOTHING,
    REDIRECTS,
    SLOW_SECONDS,
    WEBSOCKET,
    LoggedRequest,
    requests_after,
)
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine

CHUNK, LOOKAHEAD_BYTES = 1024 * 1024, 16 * 1024
# Limits the distinct URL paths in the output, because scanners request thousands.
MOST_PATHS = 500
FULL_DISK_BYTES = 1024 * 1024


class Part(NamedTuple):
    """The part of the log to read. By default, the part is everything after `position`."""

    access_log: str
    # The log file's inode and a byte offset in that file, in the form "INODE OFFSET".
    position: str
    # If above 0, read this many bytes before `position`, instead of the bytes after `position`.
    back: int
    # Skip the requests that were logged at or before this Unix time.
    since: int
    # If above 0, ignore `position`, and read the last `back` bytes logged before this Unix time.
    until: int


class LoggedGroup(NamedTuple):
    """Similar requests within the second `time`. `RequestGroup` documents the other fields."""

    time: float
    upstream: str
    status: int
    client: str
    method: str
    path: str
    example: str = NOTHING
    requests: int = 0
    longest_seconds: float = 0
    longest_wait_seconds: float = 0


class LogPart(NamedTuple):
    """The reply. `position` is where to continue, and `now` is the host's Unix time."""

    groups: list[LoggedGroup]
    position: str
    now: int
    # nginx drops the lines that it can't write.
    is_disk_full: bool = False


class Reader:
    """Reads whole lines from the log and its rotated copy. `position` is where to continue."""

    def __init__(self, files: Files, part: Part) -> None:
        self._files, self._part, self.position = files, part, part.position

    def lines(self) -> Iterator[bytes]:
        log, back = self._part.access_log, self._part.back
        inode, offset = map(int, self._part.position.split())
        for path in (f"{log}.1", log):
            status = self._files.status(path)
            if status is None or (status.inode != inode and (back or path != log)):
                continue
            # After a rotation, read the new file from the beginning.
            at = offset if status.inode == inode and offset <= status.size else 0
            start, end = (max(0, at - back), at) if back else (at, status.size)
            for line in self._between(path, start, end):
                start += len(line) + 1
                yield line
            self.position = f"{status.inode} {start}"

    def lines_until(self, time: int) -> Iterator[bytes]:
        for path in (self._part.access_log, f"{self._part.access_log}.1"):
            if end := self._offset_of(path, time):
                yield from self._between(path, max(0, end - self._part.back), end + LOOKAHEAD_BYTES)
                return

    def _offset_of(self, path: str, time: int) -> int:
        def is_later(offset: int) -> bool:
            first = next(
                requests_after(0, self._between(path, offset, offset + LOOKAHEAD_BYTES)), None
            )
            return not first or first.time.timestamp() >= time

        status = self._files.status(path)
        return bisect_left(range(status.size if status else 0), True, key=is_later)

    def _between(self, path: str, start: int, end: int) -> Iterator[bytes]:
        rest = b""
        while start < end and (chunk := self._files.read(path, start, min(CHUNK, end - start))):
            start += len(chunk)
            *lines, rest = (rest + chunk).split(b"\n")
            yield from lines


def main(machine: Machine, part: Part) -> LogPart:
    reader = Reader(machine.files, part)
    lines = reader.lines_until(part.until) if part.until else reader.lines()
    requests = requests_after(part.since, lines)
    groups = _aggregate(r for r in requests if not 0 < part.until <= r.time.timestamp())
    files, log = machine.files, part.access_log
    is_disk_full = files.exists(log) and files.free_bytes(log) < FULL_DISK_BYTES
    return LogPart(groups, reader.position, int(machine.clock.now()), is_disk_full)


def _aggregate(requests: Iterable[LoggedRequest]) -> list[LoggedGroup]:
    # Successful and failed requests each get up to MOST_PATHS URL paths. With a shared limit, a
    # scanner's 404s could crowd the working pages out of the output.
    paths: dict[bool, set[str]] = {True: set(), False: set()}
    sums: dict[tuple[LoggedGroup, bool], LoggedGroup] = {}
    for each in requests:
        named = paths[each.status < 400]
        is_named = each.status >= ABANDONED or each.group in named or len(named) < MOST_PATHS
        named.add(path := each.group if is_named else "*")
        is_redirect = each.status in REDIRECTS and each.method == "GET"
        is_special = is_named and (each.status >= 400 or each.status == WEBSOCKET or is_redirect)
        status, client = (each.status, each.client) if is_special else (200, NOTHING)
        group = LoggedGroup(each.time.timestamp(), each.upstream, status, client, each.method, path)
        key = group, each.seconds >= SLOW_SECONDS
        so_far = sums.get(key, group)
        # Name the client of a success only if there is no other, which adds no group.
        is_only_client = key not in sums or so_far.client == each.client
        sums[key] = group._replace(
            client=each.client if is_only_client else NOTHING,
            example=each.path if is_special else NOTHING,
            requests=so_far.requests + 1,
            longest_seconds=max(so_far.longest_seconds, each.seconds),
            longest_wait_seconds=max(so_far.longest_wait_seconds, round(each.wait_seconds, 3)),
        )
    return list(sums.values())
