"""Decides whether Redis has recently evicted keys.

Redis counts evictions, but doesn't record when they happened. So each health check saves the count,
and compares it with that of the previous check.
"""

from collections.abc import Mapping
from typing import NamedTuple

REPORTED_SECONDS = 300
DAY = 86_400


class EvictionRecord(NamedTuple):
    """What a health check has seen. `recent` keys were evicted from `since` until `noticed`."""

    run_id: str
    total: int
    limit: int
    time: int
    noticed: int = 0
    recent: int = 0
    since: int = 0

    def text(self) -> str:
        return " ".join(map(str, self)) + "\n"


def parse_record(text: str) -> EvictionRecord | None:
    run_id, *numbers = text.split() or [""]
    is_whole = len(numbers) == len(EvictionRecord._fields) - 1 and all(map(str.isdecimal, numbers))
    return EvictionRecord(run_id, *map(int, numbers)) if is_whole else None


def total_evictions(info: Mapping[str, str], own_count: str | None) -> int:
    """Add the sessions that keep-room.lua has evicted, which it counts as RUN_ID:COUNT."""
    run_id, _, count = (own_count or "").partition(":")
    return int(info["evicted_keys"]) + (int(count) if count and run_id == info.get("run_id") else 0)


def next_record(
    last: EvictionRecord | None, info: Mapping[str, str], total: int, now: int
) -> EvictionRecord:
    """Evictions are recent until REPORTED_SECONDS after the last, or until the limit is raised."""
    limit, uptime = int(info["maxmemory"]), int(info["uptime_in_seconds"])
    has_room = int(info["used_memory"]) <= 0.9 * limit
    at_start = EvictionRecord(info["run_id"], 0, limit, now - uptime)
    if last is None:
        # The first check can't tell when the evictions happened.
        last = at_start._replace(total=total) if has_room and uptime > DAY else at_start
    elif last.run_id != at_start.run_id or total < last.total:
        # A restart and CONFIG RESETSTAT reset the count.
        last = last._replace(total=0, time=at_start.time)
    is_raised = limit > last.limit
    added = 0 if is_raised and has_room else total - last.total
    recent = 0 if is_raised or now - last.noticed >= REPORTED_SECONDS else last.recent
    since = last.since if recent else last.time
    noticed = now if added else last.noticed
    return EvictionRecord(at_start.run_id, total, limit, now, noticed, recent + added, since)
