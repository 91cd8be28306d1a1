"""Types for monitoring a release after the cutover: the available probes, and the result."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Protocol


class ReleaseProbes(Protocol):
    """Probes that distinguish a faulty release from an outage that affects both releases.

    The methods that take a path return a pair of results: (new release, previous release).
    """

    def outage(self) -> str | None:
        """Return a description of an outage that isn't the new release's fault, or else None."""

    def is_new_release_well(self) -> bool:
        """Return whether the new release passes its journey, and reports no outage."""

    def fails(self, path: str) -> tuple[bool, bool]:
        """Return for each release whether `path` gets a server error or no response."""

    def previous_serves(self, path: str) -> bool:
        """Return whether the previous release responds to `path` without an error or a login."""

    def refuses(self, path: str) -> tuple[bool, bool]:
        """Return for each release whether `path` gets a 4xx status or a redirect to a login.

        Both results are False if the probe is inconclusive, for example if even the previous
        release requires a login for `path`. The probe has no session, so it can't test how that
        page responds to logged-in visitors.
        """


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
