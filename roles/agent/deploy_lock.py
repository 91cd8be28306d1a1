"""Checks a host's deploy lock, and takes the host's step lock and nginx lock.

A run (one execution of a kit command) holds the deploy lock throughout, and renews it regularly. A
step is a script that changes the host. The step lock allows only one step at a time. The nginx lock
prevents the deploys of different apps from changing nginx at the same time.
"""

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
    """Return whether the run with the ID `run` holds the deploy lock, and renewed it recently.

    roles/engine/steps/lock.py defines the content of the lock file.
    """
    return f'"id": "{run}"' in machine.files.text(lock_file) and has_live_run(machine, lock_file)


@contextmanager
def try_step_lock(machine: Machine, state: str) -> Iterator[bool]:
    """Try to take the lock that each step holds while it runs; yield whether that succeeded.

    No step can start on this host while the caller holds the lock.
    """
    with machine.files.lock(f"{state}/step") as try_to_lock:
        yield try_to_lock()


@contextmanager
def changing_nginx(machine: Machine, nginx_state: str) -> Iterator[None]:
    """Take the host's nginx lock, so that no other app's deploy changes nginx at the same time."""
    with machine.files.lock(f"{nginx_state}/step") as try_to_lock:
        if not machine.clock.wait_for(try_to_lock, BUSY_TIMEOUT):
            raise FailedError(
                f"another app's run is still changing nginx on this host after {BUSY_TIMEOUT} s"
            )
        yield
