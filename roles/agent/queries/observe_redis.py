"""Reads what shows whether Redis answers, and whether it has kept its keys."""

import re
from typing import NamedTuple

from roles.agent.machine.machine import Machine
from roles.agent.redis.client import Redis, RejectedError, UnreachableError
from roles.agent.redis.evictions import total_evictions
from roles.agent.redis.layout import RedisLayout
from roles.agent.redis.targets import RedisTarget, redis_of

ANSWER_SECONDS = 3
# The marker of a run that is killed expires after this time.
MARKER_SECONDS = 6 * 3600


class Marker(NamedTuple):
    """A key that shows whether the data has survived a planned restart.

    `marker_action` is "set", "del" or "". An external Redis gets no marker.
    """

    marker: str
    marker_action: str


class RedisReading(NamedTuple):
    """The state of one Redis. An external Redis may refuse INFO."""

    # The first word of Redis's reply, or "" without one. None if the host could not be asked.
    ping: str | None = None
    role: str = ""
    link_is_up: bool = False
    run_id: str = ""
    evictions: int | None = None
    flushes: int = 0
    has_marker: bool = False

    @property
    def is_replica(self) -> bool:
        return self.role == "slave"

    @property
    def answers(self) -> bool:
        return self.ping == "PONG" and (self.link_is_up or not self.is_replica)


def main(
    machine: Machine, layout: RedisLayout, target: RedisTarget, marker: Marker
) -> RedisReading:
    is_own = not target.address
    if is_own and not machine.files.exists(layout.redis_admin_password_file):
        return RedisReading()
    redis = redis_of(machine, layout, target, ANSWER_SECONDS)
    try:
        redis.ask("PING")
    except RejectedError as error:
        return RedisReading(error.code)
    except UnreachableError:
        return RedisReading("")
    info = redis.info("all")
    own_count = redis.attempt("GET", layout.redis_evictions_key) if is_own else None
    flushes = (info.get(f"cmdstat_{name}", "") for name in ("flushall", "flushdb"))
    return RedisReading(
        "PONG",
        info.get("role", ""),
        info.get("master_link_status") == "up",
        info.get("run_id", ""),
        total_evictions(info, own_count) if "evicted_keys" in info else None,
        sum(map(int, re.findall(r"\bcalls=(\d+)", ",".join(flushes)))),
        is_own and _has_marker(redis, marker),
    )


def _has_marker(redis: Redis, marker: Marker) -> bool:
    if marker.marker_action == "set":
        redis.attempt("SET", marker.marker, 1, "EX", MARKER_SECONDS)
    exists = bool(redis.attempt("EXISTS", marker.marker))
    if marker.marker_action == "del":
        redis.attempt("DEL", marker.marker)
    return exists
