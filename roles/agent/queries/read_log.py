"""Sums up a part of the access log, so that the log's size doesn't matter.

roles/lb/access_log.py describes the output.
"""

from collections.abc import Iterable, Iterator
from typing import NamedTuple

from roles.agent.access_log.requests import ABANDONED, NOTHING, Request, requests_after
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine

CHUNK = 1024 * 1024
# Scanners ask for thousands of paths.
MOST_PATHS = 500


class Part(NamedTuple):
    """What follows `position`, an inode and an offset; or with `back`, that many bytes before."""

    access_log: str
    position: str
    back: int
    since: int


class Reader:
    """Reads whole lines from the log and its rotated copy; `position` is where they have ended."""

    def __init__(self, files: Files, part: Part) -> None:
        self._files, self._part, self.position = files, part, part.position

    def lines(self) -> Iterator[bytes]:
        log, back = self._part.access_log, self._part.back
        inode, offset = map(int, self._part.position.split())
        for path in (f"{log}.1", log):
            status = self._files.status(path)
            if status is None or (status.inode != inode and (back or path != log)):
                continue
            # After a rotation, all of the new file is new.
            at = offset if status.inode == inode and offset <= status.size else 0
            start, end = (max(0, at - back), at) if back else (at, status.size)
            for line in self._between(path, start, end):
                start += len(line) + 1
                yield line
            self.position = f"{status.inode} {start}"

    def _between(self, path: str, start: int, end: int) -> Iterator[bytes]:
        rest = b""
        while start < end and (chunk := self._files.read(path, start, min(CHUNK, end - start))):
            start += len(chunk)
            *lines, rest = (rest + chunk).split(b"\n")
            yield from lines


def main(machine: Machine, part: Part) -> None:
    reader = Reader(machine.files, part)
    for line in _summed_up(requests_after(part.since, reader.lines())):
        machine.say(f"requests {line}")
    machine.say(f"position {reader.position}")
    machine.say(f"now {int(machine.clock.now())}")


def _summed_up(requests: Iterable[Request]) -> list[str]:
    paths: set[str] = set()
    sums: dict[str, tuple[str, int, float]] = {}
    for each in requests:
        has_failed = each.status >= ABANDONED
        is_named = has_failed or each.group in paths or len(paths) < MOST_PATHS
        paths.add(path := each.group if is_named else "*")
        outcome = f"{each.status} {each.client}" if has_failed else f"200 {NOTHING}"
        key = f"{each.time.isoformat()} {each.upstream} {outcome} {each.method} {path}"
        _, count, longest = sums.get(key, ("", 0, 0))
        sums[key] = each.path if has_failed else NOTHING, count + 1, max(longest, each.seconds)
    return [f"{key} {path} {count} {longest:.3f}" for key, (path, count, longest) in sums.items()]
