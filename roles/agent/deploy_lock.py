"""The locks on a host: of a run, of each of its steps, and of changes to nginx."""

import fcntl
import os
from collections.abc import Iterator
from contextlib import contextmanager

from roles.agent.errors import FailedError
from roles.agent.limits import BUSY_TIMEOUT, SILENCE_SECONDS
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
    with _opened(f"{state}/step") as descriptor:
        yield _try_to_lock(descriptor)


@contextmanager
def changing_nginx(machine: Machine, nginx_state: str) -> Iterator[None]:
    """Wait until the runs of other apps leave nginx alone, and keep them waiting."""
    with _opened(f"{nginx_state}/step") as descriptor:
        if not machine.clock.wait_for(lambda: _try_to_lock(descriptor), BUSY_TIMEOUT):
            raise FailedError(
                f"another app's run is still changing nginx on this host after {BUSY_TIMEOUT} s"
            )
        yield


@contextmanager
def _opened(path: str) -> Iterator[int]:
    os.makedirs(os.path.dirname(path), exist_ok=True)
    # lock.sh makes a folder for this purpose, which O_CREAT would refuse.
    descriptor = os.open(path, os.O_RDONLY | (0 if os.path.exists(path) else os.O_CREAT), 0o644)
    try:
        yield descriptor
    finally:
        os.close(descriptor)


def _try_to_lock(descriptor: int) -> bool:
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return False
    return True
