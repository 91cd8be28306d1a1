"""The failure of an entry point."""


class FailedError(Exception):
    """The work can't go on. The message is printed, and the exit code is 1."""
