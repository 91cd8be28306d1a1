"""Estimates what a move of sessions needs on a host, and finds what the host lacks.

A swap may fail and roll back, so its estimates are those of the more demanding direction.
.github/details/sessions.md has the measurements behind the constants.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from enum import StrEnum
from math import ceil

# The memory that the kernel and the page cache need. With much less, a host only pages.
SPARE_MB = 96
# A move that needs less memory than this isn't the cause of a host's shortage.
NEGLIGIBLE_MB = 16
# A JVM grows by this multiple of its sessions' size, because it collects garbage late.
JVM_GROWTH = 2.0
# The share of the maximum heap that a JVM hasn't yet touched when it is idle.
UNTOUCHED_HEAP = 0.92
# The share of an idle JVM's memory that the app's own objects take in the heap.
APP_OBJECTS = 0.2
# The share of the heap that may be full. In a swap, the library keeps a fifth of it for the app.
FULL_HEAP_IN_SWAP, FULL_HEAP_IN_RELEASE = 0.75, 0.9
# Redis needs more than its data: for buffers, and for the fork that rewrites its append-only file.
REDIS_GROWTH = 1.05
# The time from a JVM's start until it has passed its health checks.
START_SECONDS = 20


@dataclass(frozen=True)
class Load:
    """A number of sessions, and their total size in a heap or in Redis."""

    count: int = 0
    mb: float = 0

    def __add__(self, other: "Load") -> "Load":
        return Load(self.count + other.count, self.mb + other.mb)

    def __mul__(self, share: float) -> "Load":
        return Load(int(self.count * share), self.mb * share)


@dataclass(frozen=True)
class Speed:
    """How fast a JVM on a busy host handles sessions. Their number and size both take time."""

    sessions_per_second: int
    mb_per_second: int

    def seconds_for(self, load: Load) -> float:
        return load.count / self.sessions_per_second + load.mb / self.mb_per_second


SAVE = Speed(4000, 40)
LOAD = Speed(8000, 80)
EXPORT = Speed(1000, 50)
IMPORT = Speed(800, 40)


class Resource(StrEnum):
    """The values follow a number in a message."""

    MEMORY = "MB of memory"
    HEAP = "MB of heap"
    DISK = "MB of disk space in /var"
    STOP = "s for the old JVM's stop"
    WAIT = "s while requests wait"


@dataclass(frozen=True, kw_only=True)
class Move:
    """One host's part in a swap, or in a release that restarts in place."""

    host: str
    is_swap: bool = True
    is_in_place: bool = False
    # The sessions that this host's JVM has in its heap, before or after the move.
    in_heap: Load = Load()
    # The sessions that this host's Redis has before or after the move, including other servers'.
    in_redis: Load = Load()
    is_into_redis: bool = False
    # The memory that the host can give to the JVMs of the move, and to the sessions in Redis.
    memory_mb: float = 0
    disk_mb: int = 0
    # The memory of the running JVM, and of one without sessions.
    old_jvm_mb: int = 0
    idle_jvm_mb: int = 0
    old_heap_mb: int = 0
    new_heap_mb: int = 0
    # systemd's time limits for the JVMs' stops, and nginx's for a request that waits.
    old_stop_seconds: int = 0
    new_stop_seconds: int = 0
    hold_seconds: int = 0

    def scaled(self, share: float) -> "Move":
        return replace(self, in_heap=self.in_heap * share, in_redis=self.in_redis * share)


@dataclass(frozen=True)
class Shortage:
    """A resource of which a move needs more than its host has."""

    move: Move
    resource: Resource
    needed: int
    available: int


def shortages(moves: Sequence[Move]) -> list[Shortage]:
    return [
        Shortage(move, resource, ceil(needed), int(available))
        for move in moves
        for resource, needed, available in _demands(move)
        if needed > available
    ]


def fitting_share(moves: Sequence[Move]) -> float:
    """Return the share of the sessions with which all moves would fit, in steps of 1 %."""
    shares = (percent / 100 for percent in range(100, 0, -1))
    return next((each for each in shares if not shortages([m.scaled(each) for m in moves])), 0)


def _demands(move: Move) -> Iterator[tuple[Resource, float, float]]:
    """Yield how much of each resource a move needs, and how much it has."""
    if move.is_swap and move.in_heap.mb * JVM_GROWTH + move.in_redis.mb > NEGLIGIBLE_MB:
        yield Resource.MEMORY, _memory_of_swap(move), move.memory_mb
    if move.in_heap.mb > NEGLIGIBLE_MB and (heaps := _filled_heaps(move)):
        full = FULL_HEAP_IN_SWAP if move.is_swap else FULL_HEAP_IN_RELEASE
        yield Resource.HEAP, (move.in_heap.mb + move.idle_jvm_mb * APP_OBJECTS) / full, min(heaps)
    yield Resource.DISK, _disk_space(move), move.disk_mb
    if move.is_in_place and move.in_heap.count:
        yield from _times(move)


def _memory_of_swap(move: Move) -> float:
    """Return the peak, at which both a heap and Redis have all sessions.

    A JVM keeps the memory of the sessions that have left it, and Redis frees it only slowly.
    """
    heap_mb = max(move.old_heap_mb, move.new_heap_mb)
    holder = move.idle_jvm_mb + min(move.in_heap.mb * JVM_GROWTH, heap_mb * UNTOUCHED_HEAP)
    # Side by side, the sessions pass through the JVM that uses Redis, and leave garbage there.
    relay = move.idle_jvm_mb + min(move.in_heap.mb, move.idle_jvm_mb / 2)
    if move.is_in_place:
        jvms = max(holder, move.old_jvm_mb)
    elif move.is_into_redis:
        jvms = max(holder, move.old_jvm_mb) + relay
    else:
        jvms = holder + max(relay, move.old_jvm_mb)
    return jvms + move.in_redis.mb * REDIS_GROWTH + SPARE_MB


def _filled_heaps(move: Move) -> tuple[int, ...]:
    """Return the heaps that must take in all sessions at once."""
    if move.is_swap and move.is_in_place:
        return move.old_heap_mb, move.new_heap_mb
    return () if move.is_into_redis else (move.new_heap_mb,)


def _disk_space(move: Move) -> float:
    # An export writes a second file, from which a rollback restores the sessions.
    files = 0 if not move.is_in_place else 2 if move.is_swap else 1
    # Redis writes a new append-only file before it deletes the old one.
    return move.in_heap.mb * files + (move.in_redis.mb * 2 if move.is_into_redis else 0)


def _times(move: Move) -> Iterator[tuple[Resource, float, float]]:
    load = move.in_heap
    saving, starting = SAVE.seconds_for(load), LOAD.seconds_for(load)
    if move.is_swap:
        export = EXPORT.seconds_for(load)
        # After a swap into Redis, it is the new JVM that exports the sessions in a rollback.
        limit = move.new_stop_seconds if move.is_into_redis else move.old_stop_seconds
        yield Resource.STOP, export, limit
        moving = max(export, saving + IMPORT.seconds_for(load)) + starting
    else:
        moving = saving + starting
    if not move.is_swap or move.is_into_redis:
        yield Resource.STOP, saving, move.old_stop_seconds
    # An operator who has set a short limit knows that the app starts quickly.
    yield Resource.WAIT, moving + min(START_SECONDS, move.hold_seconds / 2), move.hold_seconds
