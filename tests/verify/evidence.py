"""The verification's findings, and the common format of failed checks."""

import pytest


class Evidence:
    """The findings for the report, one per line."""

    def __init__(self) -> None:
        self.lines: list[str] = []

    def saw(self, host: str, what: str) -> None:
        """Add a finding about a host to the report."""
        self.lines.append(f"{host}: {what}")


def mismatch(host: str, what: str, *, expected: object, found: object, command: str) -> str:
    """Return the message of a failed check; `command` reproduces the result."""
    return f"{host}: {what}\n  expected: {expected}\n  found:    {found}\n  command:  {command}"


def check(host: str, what: str, *, expected: object, found: object, command: str) -> None:
    """Fail unless the result is the expected one."""
    if found != expected:
        fail_check(host, what, expected=expected, found=found, command=command)


def fail_check(host: str, what: str, *, expected: object, found: object, command: str) -> None:
    pytest.fail(
        mismatch(host, what, expected=expected, found=found, command=command), pytrace=False
    )
