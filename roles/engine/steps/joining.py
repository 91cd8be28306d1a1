"""Waits for greenlets, with a timeout."""

from collections.abc import Sequence
from contextlib import suppress
from typing import Any

from gevent import Greenlet, Timeout, joinall


def join_within(jobs: Sequence["Greenlet[..., Any]"], seconds: float) -> bool:
    """Wait for the jobs for at most `seconds`; return whether all have ended."""
    # Use `Timeout`, which counts from now. joinall's `timeout` counts from the event loop's last
    # iteration, so it may expire at once after blocking code, such as a prompt.
    with suppress(TimeoutError), Timeout(seconds, TimeoutError):
        joinall(jobs)
    return all(job.ready() for job in jobs)
