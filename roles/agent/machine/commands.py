"""Runs programs."""

import subprocess
from collections.abc import Iterator
from typing import NamedTuple

from roles.agent.machine.errors import FailedError

# The same exit codes as in a shell and in timeout(1).
NOT_FOUND, TIMED_OUT = 127, 124


class ProgramResult(NamedTuple):
    """A program's exit code, and what it has printed."""

    code: int
    output: bytes = b""
    errors: bytes = b""


class Commands:
    """Runs programs on the host. Never pass a secret as an argument: process lists show it."""

    def run(self, *command: str, timeout: float | None = None) -> ProgramResult:
        try:
            process = subprocess.run(
                command, stdin=subprocess.DEVNULL, capture_output=True, timeout=timeout, check=False
            )
        except subprocess.TimeoutExpired:
            return ProgramResult(TIMED_OUT)
        except OSError as error:
            return ProgramResult(NOT_FOUND, errors=str(error).encode())
        return ProgramResult(process.returncode, process.stdout, process.stderr)

    def lines(self, *command: str) -> Iterator[bytes]:
        """Yield a program's output as it comes; raises FailedError if the program fails."""
        with subprocess.Popen(
            command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE
        ) as process:
            yield from process.stdout or ()
            errors = process.communicate()[1]
        if process.returncode:
            raise failure_of(command[0], ProgramResult(process.returncode, errors=errors))

    def succeeds(self, *command: str, timeout: float | None = None) -> bool:
        return self.run(*command, timeout=timeout).code == 0

    def output(self, *command: str) -> str:
        """Return what a program prints, even if it fails."""
        return self.run(*command).output.decode(errors="replace").rstrip("\n")

    def sha256(self, path: str) -> str:
        """Return a file's checksum, without loading the whole file into memory."""
        return self.output("sha256sum", path).partition(" ")[0]

    def require(self, *command: str) -> None:
        """Run a program; raises FailedError if it fails."""
        process = self.run(*command)
        if process.code:
            raise failure_of(" ".join(command), process)


def failure_of(command: str, result: ProgramResult) -> FailedError:
    reason = result.errors.decode(errors="replace").strip() or f"exit code {result.code}"
    return FailedError(f"`{command}` failed: {reason}")
