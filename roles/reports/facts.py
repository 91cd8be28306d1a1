"""Facts for the report of a run."""

from dataclasses import dataclass

from roles.engine.facts import all_of, text


@dataclass(frozen=True)
class Check:
    """A health check that has run."""

    host: str
    check: str
    seconds: float
    passed: bool


@dataclass(frozen=True)
class ReportFacts:
    """The end of a load balancer's access log, and the health checks that a server has timed."""

    # Its inode and its size.
    log_end: str = text("0 0")
    # Each has the ID of the run, the check, its centiseconds and its exit code.
    timed_checks: tuple[list[str], ...] = all_of("timed_check", str.split)
