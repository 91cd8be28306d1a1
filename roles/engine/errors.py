"""Errors that a user can fix."""

from types import TracebackType

from pyinfra.api.exceptions import PyinfraError


class RefusedError(PyinfraError):
    """A request that the kit refuses; the message names the cause and the fix.

    pyinfra's command line prints it and exits with 1.
    """

    @property
    def __traceback__(self) -> TracebackType | None:
        """None: the command line would print the file and line, as for a bug."""
        return None

    @__traceback__.setter
    def __traceback__(self, traceback: TracebackType | None) -> None:
        pass


class UnreachableError(RefusedError):
    """A host that could not be connected; the message says what to do."""
