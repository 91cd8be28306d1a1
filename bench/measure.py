"""Runs and measures commands, and ends them if the benchmarks are interrupted."""

import os
import signal
import subprocess
import time
from collections.abc import Mapping, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from tempfile import TemporaryFile
from typing import IO

from lab.topology import PROJECT
from roles.engine.errors import RefusedError

LAST_LINES = 25


class MeasurementError(RefusedError):
    """A measurement failed; the message contains the command's output."""


@dataclass(frozen=True)
class Measured:
    """The output and duration of a successful command."""

    output: str
    seconds: float


@dataclass(frozen=True)
class Together:
    """The outputs of successful commands, and the seconds until the last one ended."""

    outputs: Sequence[str]
    seconds: float


def measure(command: Sequence[str], environment: Mapping[str, str]) -> Measured:
    """Run and measure a command in the project's folder.

    Raises MeasurementError if it fails.
    """
    together = measure_together([command], environment)
    return Measured(together.outputs[0], together.seconds)


def listen(command: Sequence[str], environment: Mapping[str, str]) -> list[tuple[float, str]]:
    """Run a command in the project's folder; return its output lines with their arrival times.

    Raises MeasurementError if it fails.
    """
    lines = list[tuple[float, str]]()
    with subprocess.Popen(
        command,
        cwd=PROJECT,
        env=environment,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        start_new_session=True,
    ) as process:
        assert process.stdout is not None
        try:
            lines += ((time.monotonic(), line) for line in process.stdout)
        except BaseException:
            os.killpg(process.pid, signal.SIGTERM)
            raise
    if process.returncode:
        raise _failure(command, process.returncode, "".join(line for _, line in lines))
    return lines


def measure_together(
    commands: Sequence[Sequence[str]], environment: Mapping[str, str] | None = None
) -> Together:
    """Run commands in parallel in the project's folder.

    Raises MeasurementError if one of them fails.
    """
    processes: list[subprocess.Popen[bytes]] = []
    with ExitStack() as files:
        # Files, because a full pipe would block a command.
        streams = [files.enter_context(TemporaryFile()) for _ in commands]
        started = time.monotonic()
        try:
            for command, stream in zip(commands, streams, strict=True):
                processes.append(_start(command, environment, stream))
            exit_codes = [process.wait() for process in processes]
        finally:
            _end(processes)
        seconds = time.monotonic() - started
        outputs = [_content(stream) for stream in streams]
    for command, exit_code, output in zip(commands, exit_codes, outputs, strict=True):
        if exit_code:
            raise _failure(command, exit_code, output)
    return Together(outputs, seconds)


def _start(
    command: Sequence[str], environment: Mapping[str, str] | None, stream: IO[bytes]
) -> subprocess.Popen[bytes]:
    return subprocess.Popen(
        command,
        cwd=PROJECT,
        env=environment,
        stdin=subprocess.DEVNULL,
        stdout=stream,
        stderr=subprocess.STDOUT,
        # Its own process group, so that its children can be ended too.
        start_new_session=True,
    )


def _content(stream: IO[bytes]) -> str:
    stream.seek(0)
    return stream.read().decode()


def _end(processes: Sequence[subprocess.Popen[bytes]]) -> None:
    for process in processes:
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGTERM)
            process.wait()


def _failure(command: Sequence[str], exit_code: int, output: str) -> MeasurementError:
    last = "\n".join(output.splitlines()[-LAST_LINES:])
    return MeasurementError(f"{last}\n`{' '.join(command)}` exited with {exit_code}.")
