"""For services: whether a run is still alive, and whether one of its steps is at work."""

import fcntl
import os
from collections.abc import Iterator
from contextlib import contextmanager

from roles.agent.limits import SILENCE_SECONDS
from roles.agent.machine.machine import Machine


def has_live_run(machine: Machine, lock_file: str) -> bool:
    """Return whether a run holds the deploy lock, and has renewed it lately."""
    status = machine.files.status(lock_file)
    return status is not None and machine.clock.now() - status.modified < SILENCE_SECONDS


def is_alive(machine: Machine, lock_file: str, run: str) -> bool:
    """Return the same for one run, by the ID of its lock (roles/engine/steps/lock.py)."""
    return f'"id": "{run}"' in machine.files.text(lock_file) and has_live_run(machine, lock_file)


@contextmanager
def between_steps(state: str) -> Iterator[bool]:
    """Keep the steps of runs waiting; yields False instead if one of them is at work."""
    descriptor = os.open(f"{state}/step", os.O_RDONLY | os.O_CREAT, 0o644)
    try:
        yield _try_to_lock(descriptor)
    finally:
        os.close(descriptor)


def _try_to_lock(descriptor: int) -> bool:
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True
