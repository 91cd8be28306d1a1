"""The exception for expected failures of the kit's code on a host."""


class FailedError(Exception):
    """Aborts an entry point. entry.py prints the message, and returns the exit code 1."""
