"""What the workflows of a run note for its report."""

from dataclasses import dataclass, field
from functools import cache
from time import monotonic

from session_cluster.run.run import Run


@dataclass(frozen=True)
class Check:
    """A health check that has run."""

    host: str
    check: str
    seconds: float
    passed: bool


@dataclass
class Record:
    """The health checks of a rollout, and the exercises of a drill."""

    checks: list[Check] = field(default_factory=list)
    exercises: list[dict[str, object]] = field(default_factory=list)

    def note_check(self, host: str, check: str, began: float, passed: bool) -> None:
        """Record a health check that has just ended; `began` is from the monotonic clock."""
        self.checks.append(Check(host, check, round(monotonic() - began, 2), passed))


@cache
def record_of(run: Run) -> Record:
    return Record()
