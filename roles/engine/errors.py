"""Errors that a user can fix."""

from types import TracebackType

from pyinfra.api.exceptions import PyinfraError


class RefusedError(PyinfraError):
    """The kit refuses to continue. The message names the cause and the fix.

    pyinfra's command line prints the message and exits with status 1.
    """

    @property
    def __traceback__(self) -> TracebackType | None:
        """Hide the traceback, so that pyinfra doesn't print a file and line as for a bug."""
        return None

    @__traceback__.setter
    def __traceback__(self, traceback: TracebackType | None) -> None:
        pass


class HostError(RefusedError):
    """Something has failed on one host."""

    def __init__(self, host: str, reason: str) -> None:
        super().__init__(f"{host}: {reason}")
        self.host, self.reason = host, reason


class UnreadableError(RefusedError):
    """The kit could not read a host's facts. Where a run goes on, this error stands for them."""


class UnreachableError(UnreadableError):
    """The kit could not connect to a host. The message explains what to do."""
