"""What a watch finds, and the tests that it can ask for."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Protocol


class Witness(Protocol):
    """Tests that tell a bad release from an outage that hits both.

    Those of a path return the new release's result, and the previous one's.
    """

    def outage(self) -> str | None:
        """Report that the previous release fails too; None if it works."""

    def fails(self, path: str) -> tuple[bool, bool]:
        """Return whether they give a server error, or no response."""

    def refuses(self, path: str) -> tuple[bool, bool]:
        """Return whether they refuse it; neither does if it has always needed a login."""


@dataclass(frozen=True)
class Verdict:
    """A release's fault. It `stays` for this reason if the previous one would be no better."""

    fault: str
    pages: Sequence[str] = ()
    stays: str | None = None
    refusing: Sequence[str] = ()
