"""Ends a run in order after Ctrl-C, a cancelled job or a closed terminal."""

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
# The failure in the audit log.
INTERRUPTED = "interrupted"
# Pipelines and container engines kill a process about ten seconds after they have asked it to end.
CLEANUP_SECONDS = 5
_cleanups: list[Callable[[], object]] = []


def at_interruption(clean_up: Callable[[], object]) -> None:
    """Call a function after a signal, while the hosts are still connected."""
    _cleanups.append(clean_up)


def _clean_up() -> None:
    join_within([gevent.spawn(each) for each in _cleanups], CLEANUP_SECONDS)


def _say(text: str) -> None:
    try:
        print(text, file=sys.stderr)
    except OSError:
        # The terminal or the pipe is gone, and each further line would raise an exception.
        nowhere = os.open(os.devnull, os.O_WRONLY)
        for stream in (sys.stdout, sys.stderr):
            os.dup2(nowhere, stream.fileno())


def handle_interruptions(state: State, advice: str = "") -> None:
    """Clean up after a signal, and exit as a shell reports it; pyinfra's handler exits with 0."""
    received: list[int] = []

    def interrupted(number: int, frame: FrameType | None) -> None:
        # A signal often comes twice: from a parent process, and to the whole process group.
        if received and number != signal.SIGINT:
            return
        received.append(number)
        begun = state.initialised and state.current_stage == StateStage.Execute
        _say(f"\nInterrupted. {advice if begun else ''}".rstrip(" "))
        if state.initialised:
            # pyinfra disconnects in this pool, whose greenlets may all be waiting.
            state.pool.kill(block=False)
        hub, end = gevent.get_hub(), SystemExit(128 + number)
        if hub.parent is None or gevent.getcurrent() in (hub, hub.parent):
            raise end
        # An exception in a host's own greenlet is lost if its cleanup waits for something.
        hub.loop.run_callback(hub.parent.throw, end)

    before_disconnecting(lambda: _clean_up() if received else None)
    for number in SIGNALS:
        # As under nohup.
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, interrupted)
