"""Announces restarts of Redis: the reasons, and the effect on visitors."""

from collections.abc import Mapping
from dataclasses import dataclass
from math import ceil

from roles.agent.queries.check_redis import RedisCheck
from roles.engine.replies import NoReply

# The directives that locate Redis's data files. If one of them changes, Redis starts empty.
DATA_LOCATION_DIRECTIVES = {"dir", "appenddirname", "appendfilename"}
MEGABYTE = 2**20
# Values for estimating the downtime. START_SECONDS is the startup time of an empty Redis. The two
# rates are the slowest measured speeds at which Redis loads small keys and large values from disk
# (Redis 7.0 on two busy processors, with 300,000 sessions of 0.5 KB and 400 sessions of 1 MB).
START_SECONDS = 1
KEYS_A_SECOND = 60_000
MEGABYTES_A_SECOND = 130


@dataclass(frozen=True)
class RedisRestart:
    """Why Redis must restart, and how many keys and bytes it must load (each None if unknown)."""

    reasons: tuple[str, ...]
    keys: int | None
    size: int | None

    @property
    def directives(self) -> set[str]:
        """The Redis settings that need the restart."""
        return {reason.split()[0] for reason in self.reasons}

    @property
    def starts_empty(self) -> bool:
        """Whether Redis starts empty, because its files get another location."""
        return bool(self.directives & DATA_LOCATION_DIRECTIVES)

    @property
    def seconds(self) -> int | None:
        """The expected downtime in seconds on a slow host, if known."""
        if self.keys is None or self.size is None:
            return None
        reading = self.keys / KEYS_A_SECOND + self.size / MEGABYTE / MEGABYTES_A_SECOND
        return ceil(START_SECONDS + reading)


def restart_in(check: RedisCheck | NoReply) -> RedisRestart | None:
    """Return the restart that a check has found to be necessary."""
    if isinstance(check, NoReply) or not check.reasons_to_restart:
        return None
    return RedisRestart(check.reasons_to_restart, check.keys, check.size)


def restart_sentence(host: str, restart: RedisRestart) -> str:
    return (
        f"Redis on {host} restarts ({', '.join(restart.reasons)}): requests that need a session "
        f"fail until {_end(restart)}."
    )


def rolling_restart_message(restarts: Mapping[str, RedisRestart]) -> str:
    """Return the message that announces a rolling restart of several Redis hosts."""
    reasons = dict.fromkeys(reason for each in restarts.values() for reason in each.reasons)
    return (
        f"Redis on {', '.join(restarts)} restarts ({', '.join(reasons)}), one host after the other."
        " Before the primary restarts, a replica takes over, and writes wait for a second."
    )


def _end(restart: RedisRestart) -> str:
    if "port" in restart.directives:
        return "every app server is updated"
    if restart.starts_empty or restart.keys == 0:
        return "it responds again"
    limit = f", which takes up to {restart.seconds} s" if restart.seconds else ""
    return f"it has loaded {_data(restart)}{limit}"


def _data(restart: RedisRestart) -> str:
    size = "" if restart.size is None else f" ({ceil(restart.size / MEGABYTE)} MB)"
    if restart.keys is None:
        return f"its keys{size}"
    return f"its 1 key{size}" if restart.keys == 1 else f"its {restart.keys} keys{size}"
