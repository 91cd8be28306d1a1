"""Aggregates a part of the access log on the host, so that a large log gives a small reply."""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from roles.agent.access_log.cut_off import with_cut_off
from roles.agent.access_log.reading import LOOKAHEAD_BYTES, Reader, lines_between, offset_of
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

# Limits the distinct URL paths in the output, because scanners request thousands.
MOST_PATHS = 500
# The successes of this many clients are kept apart, for sites whose visitors share few addresses.
MOST_CLIENTS = 3
FULL_DISK_BYTES = 1024 * 1024


class Part(NamedTuple):
    """The part of the log to read. By default, the part is everything after `position`."""

    access_log: str
    error_log: str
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


def main(machine: Machine, part: Part) -> LogPart:
    files, log = machine.files, part.access_log
    reader = Reader(files, log, part.position)
    lines = _lines_until(files, part) if part.until else reader.lines(part.back)
    requests = with_cut_off(requests_after(part.since, lines), files, part.error_log)
    groups = aggregate(r for r in requests if not 0 < part.until <= r.time.timestamp())
    is_disk_full = files.exists(log) and files.free_bytes(log) < FULL_DISK_BYTES
    return LogPart(groups, reader.position, int(machine.clock.now()), is_disk_full)


def _lines_until(files: Files, part: Part) -> Iterator[bytes]:
    for path in (part.access_log, f"{part.access_log}.1"):
        if end := offset_of(files, path, part.until):
            return lines_between(files, path, max(0, end - part.back), end + LOOKAHEAD_BYTES)
    return iter(())


def aggregate(requests: Iterable[LoggedRequest]) -> list[LoggedGroup]:
    # Successful and failed requests each get up to MOST_PATHS URL paths. With a shared limit, a
    # scanner's 404s could crowd the working pages out of the output.
    paths: dict[bool, set[str]] = {True: set(), False: set()}
    sums: dict[tuple[LoggedGroup, bool], LoggedGroup] = {}
    clients = set[str]()
    for each in requests:
        if each.status < 400 and len(clients) < MOST_CLIENTS:
            clients.add(each.client)
        named = paths[each.status < 400]
        is_named = each.status >= ABANDONED or each.group in named or len(named) < MOST_PATHS
        named.add(path := each.group if is_named else "*")
        is_redirect = each.status in REDIRECTS and each.method == "GET"
        is_special = is_named and (each.status >= 400 or each.status == WEBSOCKET or is_redirect)
        status = each.status if is_special else 200
        client = each.client if is_special or each.client in clients else NOTHING
        group = LoggedGroup(each.time.timestamp(), each.upstream, status, client, each.method, path)
        key = group, each.seconds >= SLOW_SECONDS
        so_far = sums.get(key, group)
        # Name any other client of a success only if it is alone, which adds no group.
        is_only_client = key not in sums or so_far.client == each.client
        sums[key] = group._replace(
            client=each.client if is_only_client else NOTHING,
            example=each.path if is_special else NOTHING,
            requests=so_far.requests + 1,
            longest_seconds=max(so_far.longest_seconds, each.seconds),
            longest_wait_seconds=max(so_far.longest_wait_seconds, round(each.wait_seconds, 3)),
        )
    return list(sums.values())
