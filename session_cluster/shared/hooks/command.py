"""Runs a shell command on the control machine.

Waiting for the command doesn't block other greenlets, so the kit keeps renewing its deploy lock on
the hosts while the command runs.
"""

import os
import signal
from collections import deque
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import IO

from gevent import spawn
from gevent.subprocess import DEVNULL, PIPE, STDOUT, Popen, TimeoutExpired
from pyinfra import logger

# The number of final output lines that an error message quotes.
LAST_LINES = 5
# How many seconds to wait for a process to exit after a signal, and for its remaining output.
EXIT_WAIT_SECONDS = 5


@dataclass(frozen=True)
class CommandEnd:
    """A command's exit code (None after a timeout), and the last lines that it printed."""

    exit_code: int | None
    lines: tuple[str, ...]


def run_command(
    name: str, command: str, environment: Mapping[str, str], timeout: int
) -> CommandEnd:
    """Run a shell command for up to `timeout` seconds, and print its output with the prefix `name`.

    The command's whole process group is stopped at the end, also after an exception.
    """
    last = deque[str](maxlen=LAST_LINES)
    process = Popen(
        ["/bin/sh", "-c", command],
        env=dict(environment),
        stdin=DEVNULL,
        stdout=PIPE,
        stderr=STDOUT,
        # Start a new process group, so that `_stop_process_group` can also stop the command's child
        # processes.
        start_new_session=True,
    )
    assert process.stdout is not None
    showing = spawn(_show, name, process.stdout, last)
    try:
        exit_code: int | None = process.wait(timeout)
    except TimeoutExpired:
        exit_code = None
    finally:
        _stop_process_group(process)
        showing.join(EXIT_WAIT_SECONDS)
        showing.kill()
    return CommandEnd(exit_code, tuple(last))


def _show(name: str, output: IO[bytes], last: deque[str]) -> None:
    for raw_line in output:
        line = raw_line.decode(errors="replace").rstrip()
        logger.info(f"    [{name}] {line}")
        last.append(line)


def _stop_process_group(process: "Popen[bytes]") -> None:
    # Signal the group even if the shell has already exited, because its child processes may still
    # run.
    for number in (signal.SIGTERM, signal.SIGKILL):
        with suppress(ProcessLookupError):
            os.killpg(process.pid, number)
        with suppress(TimeoutExpired):
            process.wait(EXIT_WAIT_SECONDS)
