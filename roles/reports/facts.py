"""Facts for the report of a run."""

from dataclasses import dataclass

from roles.engine.facts import text


@dataclass(frozen=True)
class Check:
    """A health check that has run."""

    host: str
    check: str
    seconds: float
    passed: bool


@dataclass(frozen=True)
class ReportFacts:
    """The end of a load balancer's access log."""

    # Its inode and its size.
    log_end: str = text("0 0")
