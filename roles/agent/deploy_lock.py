"""The locks on a host: of a run, of each of its steps, and of changes to nginx."""

from collections.abc import Iterator
from contextlib import contextmanager

from roles.agent.limits import BUSY_TIMEOUT, SILENCE_SECONDS
from roles.agent.machine.errors import FailedError
from roles.agent.machine.machine import Machine


def has_live_run(machine: Machine, lock_file: str) -> bool:
    """Return whether a run holds the deploy lock, and has renewed it lately."""
    status = machine.files.status(lock_file)
    return status is not None and machine.clock.now() - status.modified < SILENCE_SECONDS


def is_alive(machine: Machine, lock_file: str, run: str) -> bool:
    """Return the same for one run, by the ID of its lock (roles/engine/steps/lock.py)."""
    return f'"id": "{run}"' in machine.files.text(lock_file) and has_live_run(machine, lock_file)


@contextmanager
def between_steps(machine: Machine, state: str) -> Iterator[bool]:
    """Keep the steps of runs waiting; yields False instead if one of them is at work."""
    with machine.files.lock(f"{state}/step") as try_to_lock:
        yield try_to_lock()


@contextmanager
def changing_nginx(machine: Machine, nginx_state: str) -> Iterator[None]:
    """Wait until the runs of other apps leave nginx alone, and keep them waiting."""
    with machine.files.lock(f"{nginx_state}/step") as try_to_lock:
        if not machine.clock.wait_for(try_to_lock, BUSY_TIMEOUT):
            raise FailedError(
                f"another app's run is still changing nginx on this host after {BUSY_TIMEOUT} s"
            )
        yield
