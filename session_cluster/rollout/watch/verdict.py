"""The result of a watch that has found a fault."""

from collections.abc import Sequence
from dataclasses import dataclass


@dataclass(frozen=True)
class WatchVerdict:
    """A fault that was found after the cutover."""

    fault: str
    # Extra lines for the error message, such as the pages that have failed.
    pages: Sequence[str] = ()
    # The reason to keep the new release despite the fault, such as a database outage; else None.
    stays: str | None = None
    # The pages that worked before the cutover, but now get a 4xx status or a redirect to a login.
    refusing: Sequence[str] = ()
