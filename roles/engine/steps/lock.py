"""Defines the deploy lock, which lets only one run (one execution of a command) change a site.

A run holds the lock on every host. Another run may take the lock over if the holder has died.
"""

import json
import os
import socket
import subprocess
import time
from collections.abc import Iterable
from dataclasses import asdict, dataclass
from datetime import UTC, datetime
from enum import StrEnum
from pathlib import Path
from secrets import token_hex
from uuid import getnode

from roles.agent.limits import LEASE_SECONDS
from roles.engine.origin import operator

# The prefixes of lock.sh's output lines. `HELD` means that another run holds the lock. `ABANDONED`
# means that a dead run's lock was taken over. `FREED` means that the `unlock` command has removed
# the lock.
HELD, ABANDONED, FREED = "held ", "abandoned ", "freed "
# Printed by every script that finds the lock missing or held by another run.
LOST = "lost the deploy lock"


class LockAction(StrEnum):
    """The actions of lock.sh."""

    TAKE = "take"
    RENEW = "renew"
    RELEASE = "release"
    FREE = "free"
    NOTE = "note"


@dataclass(frozen=True, kw_only=True)
class Lock:
    """The content of a lock file: who holds the lock, since when, and for which command.

    `machine` and `process` identify the holder's process, to check whether it is still alive.
    """

    id: str
    holder: str
    since: str
    what: str
    machine: str
    process: int

    def text(self) -> str:
        """Return the lock as hosts store it: a line of JSON."""
        return json.dumps(asdict(self))

    def sentence(self) -> str:
        """Return who holds the lock, since when and for what."""
        return f"{self.holder} since {self.since}: {self.what}"


def now() -> str:
    """Return the time in UTC, to the second."""
    return datetime.now(UTC).isoformat(timespec="seconds")


def new_id() -> str:
    return token_hex(8)


def new_lock(what: str, lock_id: str | None = None) -> Lock:
    return Lock(
        id=lock_id or new_id(),
        holder=operator(),
        since=now(),
        what=what,
        machine=_machine(),
        process=os.getpid(),
    )


def read_lock(text: str | None) -> Lock | None:
    """Parse a host's lock; return None if there is none or it is broken."""
    try:
        return Lock(**json.loads(text)) if text else None
    except (TypeError, ValueError):
        return None


def is_abandoned(lock: Lock, age: int) -> bool:
    """Return whether a lock's holder is dead; `age` is the seconds since the last renewal.

    If the lock was taken from this machine, check whether its process still runs. A holder on
    another machine counts as dead once it has not renewed the lock for LEASE_SECONDS.
    """
    if lock.machine == _machine():
        return not _is_running(lock.process)
    return age >= LEASE_SECONDS


@dataclass(frozen=True)
class FoundLock:
    """A host's lock as it was read: its text, and the seconds since the last renewal."""

    text: str | None
    age: int

    @property
    def lock(self) -> Lock | None:
        """The lock; None if there is none or it is broken."""
        return read_lock(self.text)

    @property
    def holder(self) -> Lock | None:
        """The lock if its holder is still running; None otherwise."""
        return self.lock if self.lock and not is_abandoned(self.lock, self.age) else None


def read_holder(lines: Iterable[str]) -> FoundLock:
    found = dict(line.split(" ", 1) for line in lines if " " in line)
    return FoundLock(found.get("lock"), int(found.get("lock_age", 0)))


def refusal(lock: Lock, waited: int = 0) -> str:
    """Report that another run holds the deploy lock, how long this run waited, and what to do."""
    waited_for = f" This run has waited {waited} s for it." if waited else ""
    return (
        f"another run holds the deploy lock ({lock.sentence()}). Wait for it to finish. If its "
        f"machine is dead, the lock is free {LEASE_SECONDS} s after its last renewal; "
        f"`session-cluster unlock` frees it at once.{waited_for}"
    )


def _machine() -> str:
    """Return an identifier of this machine, made of its boot ID and PID namespace.

    The process ID in a lock is only meaningful within the same boot and PID namespace.
    /etc/machine-id isn't used, because machines cloned from one image may share it.
    """
    try:
        boot = Path("/proc/sys/kernel/random/boot_id").read_text(encoding="ascii").strip()
        return f"{boot} {Path('/proc/self/ns/pid').readlink()}"
    except OSError:
        return f"{socket.gethostname()} {getnode()}"


def _is_running(process: int) -> bool:
    # Check the command line too, because another program may have reused the process ID.
    found = _command_line(process)
    return any(name in found for name in ("pyinfra", "session-cluster", "session_cluster"))


def _command_line(process: int) -> str:
    """Return the command line of a process on this machine; "" if there is no such process."""
    # macOS has no /proc, and a minimal Linux has no ps.
    if not Path("/proc/self/cmdline").exists():
        command = ["ps", "-o", "args=", "-p", str(process)]
        return subprocess.run(command, capture_output=True, errors="replace", check=False).stdout
    try:
        return Path(f"/proc/{process}/cmdline").read_text("utf-8", errors="replace")
    except OSError:
        return ""


class Lease:
    """The ID of a run's lock, and a record of whether the lock is still valid on every host."""

    def __init__(self) -> None:
        self.id = new_id()
        # Maps each host to the time of its last lock renewal, so that `lost_on` can detect expiry.
        #
        # The monotonic clock stops while this machine is asleep, so a lock can expire without
        # `lost_on` noticing. This is safe, because each script that changes a host also checks the
        # lock on that host.
        self._renewed: dict[str, float] = {}
        self._lost: list[str] = []

    def renew(self, host: str) -> None:
        self._renewed[host] = time.monotonic()

    def lose(self, host: str) -> None:
        """Record that a host no longer has this run's lock."""
        self._lost.append(host)

    @property
    def lost_on(self) -> str | None:
        """The name of a host on which the lock was lost or has expired, or None."""
        limit = time.monotonic() - LEASE_SECONDS
        expired = [host for host, when in self._renewed.items() if when <= limit]
        return next(iter([*self._lost, *expired]), None)
