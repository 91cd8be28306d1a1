"""The events of a run, for its report."""

from dataclasses import dataclass, field
from functools import cache
from time import monotonic, time

from session_cluster.shared.run.run import Run


@dataclass(frozen=True)
class Check:
    """A health check that has run."""

    host: str
    check: str
    seconds: float
    passed: bool


@dataclass
class Phase:
    """A phase of a rollout, from a Unix time."""

    title: str
    began: float
    passed: bool = True


@dataclass
class ReturningResults:
    """What the returning visitors have seen, by the place of each one's session."""

    survived: set[str] = field(default_factory=set)
    lost: set[str] = field(default_factory=set)
    # A session has worked right after the cutover, whatever became of it later.
    has_passed_cutover: bool = False
    # Why a session was not followed to the end; the place "" stands for the whole site.
    gaps: dict[str, str] = field(default_factory=dict)


@dataclass
class Record:
    """The events of a rollout, and the exercises of a drill."""

    checks: list[Check] = field(default_factory=list)
    phases: list[Phase] = field(default_factory=list)
    exercises: list[dict[str, object]] = field(default_factory=list)
    # From which time an address has served a release.
    releases: list[tuple[float, str, str]] = field(default_factory=list)
    # The sessions that each restart, stop or crash has ended; None is an unknown number.
    lost_sessions: list[int | None] = field(default_factory=list)
    lost_by_candidate: dict[str, int | None] = field(default_factory=dict)
    # Whether it has stopped the last slot that served the sessions in Redis.
    has_left_redis: bool = False
    # The sessions that a handover or a restart has moved, by server or draining slot.
    moved_sessions: dict[str, int] = field(default_factory=dict)
    moved_by_candidate: dict[str, int] = field(default_factory=dict)
    # A JVM has ended before it could report how many sessions it had moved.
    has_uncounted_moves: bool = False
    # The JVMs that the run has stopped for good, by server and process. Its facts still list them.
    stopped: set[tuple[str, int]] = field(default_factory=set)
    # The slots that it has started or stopped, by server and name.
    changed: set[tuple[str, str]] = field(default_factory=set)
    # The name of the session cookie of each slot that it has accepted, by slot ID; "" is unknown.
    cookies: dict[str, str] = field(default_factory=dict)
    # The same names from the JVMs that it has started, which test visitors need before that.
    candidate_cookies: set[str] = field(default_factory=set)
    returning: ReturningResults = field(default_factory=ReturningResults)
    # What the watch has found: a crash, and pages that refuse their visitors.
    has_crashed: bool = False
    refusing: list[str] = field(default_factory=list)
    # Whether a release has been started, and what became of each migration, by host and name.
    started: bool = False
    migrations: dict[tuple[str, str], str] = field(default_factory=dict)
    # Whether visitors may have reached the slots that an adoption stops.
    has_visitors: bool = False

    def note_check(self, host: str, check: str, began: float, passed: bool) -> None:
        """Record a health check that has just ended; `began` is from the monotonic clock."""
        self.checks.append(Check(host, check, round(monotonic() - began, 2), passed))

    def begin_phase(self, title: str) -> None:
        if title and [title] != [each.title for each in self.phases[-1:] if each.passed]:
            self.phases.append(Phase(title, time()))

    def fail_phase(self) -> None:
        for each in self.phases[-1:]:
            each.passed = False


@cache
def record_of(run: Run) -> Record:
    return Record()


def reported_cookie_names(run: Run) -> set[str]:
    """Return the session cookie's names as JVMs have reported them, before or during a run."""
    slots = (slot for facts in run.first_facts.values() for slot in facts.slots)
    return {slot.cookie for slot in slots} | record_of(run).candidate_cookies
