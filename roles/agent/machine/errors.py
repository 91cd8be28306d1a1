"""The exception for expected failures of the kit's code on a host."""


class FailedError(Exception):
    """Aborts the kit's program on a host. entry.py prints the message and returns exit code 1."""
