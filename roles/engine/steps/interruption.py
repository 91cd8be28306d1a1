"""Cleans up and exits after Ctrl-C, a cancelled CI job or a closed terminal."""

import os
import signal
import sys
from collections.abc import Callable
from types import FrameType

import gevent
from pyinfra.api.state import State, StateStage

from roles.engine.pyinfra_internals import before_disconnecting
from roles.engine.steps.joining import join_within

SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
# The failure reason that the audit log records.
INTERRUPTED = "interrupted"
# The total time that the cleanups may take. They must finish before a CI system or container engine
# kills the process, which happens about ten seconds after the first signal.
CLEANUP_SECONDS = 8
_cleanups: list[Callable[[], object]] = []


def at_interruption(clean_up: Callable[[], object]) -> None:
    """Register a function to call after a signal, while the hosts are still connected."""
    _cleanups.append(clean_up)


def _clean_up() -> None:
    join_within([gevent.spawn(each) for each in _cleanups], CLEANUP_SECONDS)


def _say(text: str) -> None:
    try:
        print(text, file=sys.stderr)
    except OSError:
        # The terminal or the pipe is closed. Redirect all output to /dev/null, so that later
        # messages don't raise exceptions during the cleanup.
        nowhere = os.open(os.devnull, os.O_WRONLY)
        for stream in (sys.stdout, sys.stderr):
            os.dup2(nowhere, stream.fileno())


def handle_interruptions(state: State, advice: str = "") -> None:
    """Install signal handlers that clean up and exit with 128 plus the signal's number.

    pyinfra's own handler exits with 0, which would look like success. `advice` is printed only if
    pyinfra has started to execute operations.
    """
    received: list[int] = []

    def interrupted(number: int, frame: FrameType | None) -> None:
        # Ignore a repeated signal, except Ctrl-C. A signal often arrives twice, once from the
        # parent process and once through the process group.
        if received and number != signal.SIGINT:
            return
        received.append(number)
        begun = state.initialised and state.current_stage == StateStage.Execute
        _say(f"\nInterrupted. {advice if begun else ''}".rstrip(" "))
        if state.initialised:
            # Kill the greenlets in pyinfra's pool. pyinfra needs room in the pool to disconnect,
            # and the pool may be full of blocked greenlets.
            state.pool.kill(block=False)
        hub, end = gevent.get_hub(), SystemExit(128 + number)
        if hub.parent is None or gevent.getcurrent() in (hub, hub.parent):
            raise end
        # The signal has interrupted a greenlet that works on one host. An exception in that
        # greenlet would run the greenlet's cleanup code, which may block and keep the process from
        # exiting. So raise SystemExit in the main greenlet instead.
        hub.loop.run_callback(hub.parent.throw, end)

    before_disconnecting(lambda: _clean_up() if received else None)
    for number in SIGNALS:
        # Leave an ignored signal ignored, such as SIGHUP under nohup.
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, interrupted)
