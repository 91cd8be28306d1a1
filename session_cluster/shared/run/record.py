"""Collects the events of a run (one execution of a command) for the run's report."""

from collections.abc import Hashable
from dataclasses import dataclass, field
from time import monotonic, time

from roles.profile import Profile


@dataclass(frozen=True)
class HealthCheckResult:
    """The result of one health check."""

    host: str
    check: str
    seconds: float
    passed: bool


@dataclass(frozen=True)
class SkippedCheck:
    """A check that has not run, or only in part. `host` is "" for the whole site."""

    host: str
    check: str
    reason: str


@dataclass(frozen=True)
class Serving:
    """From the Unix time `since`, an upstream address of nginx serves a revision."""

    since: float
    address: str
    release: str
    revision: str
    profile: Profile


@dataclass(frozen=True)
class Unknown:
    """Sessions may have ended. `reason` completes "…, because".

    `is_accident` is true for an event during the run, such as a crash. It is false for a count that
    the site doesn't provide, and for a loss that the plan's check has dealt with.
    """

    reason: str
    is_accident: bool = False


@dataclass
class Phase:
    """A phase of a rollout; `began` is a Unix time."""

    title: str
    began: float
    passed: bool = True


@dataclass
class ReturningResults:
    """The results of checking that test sessions survive a change.

    Before the change, a test visitor gets a session in a session store (Redis or a specific JVM).
    Afterwards, the visitor returns with that session. The store's name is then added to `survived`
    or `lost`.
    """

    survived: set[Hashable] = field(default_factory=set)
    lost: set[Hashable] = field(default_factory=set)
    # Whether one of the lost sessions was in Redis at the time.
    has_lost_in_redis: bool = False
    # Whether any test session still worked right after nginx had switched to the new JVMs (the
    # cutover). This remains true if the session is lost later.
    has_passed_cutover: bool = False
    # Maps a session store to the reason why its test session wasn't fully checked. The key "" means
    # the whole site.
    gaps: dict[Hashable, str] = field(default_factory=dict)


@dataclass(kw_only=True)
class RunRecord:
    """The events of a rollout, and the exercises (deliberate failures) of the `drill` command.

    A slot is one of the two JVM instances of an app server. A candidate is a started slot that
    hasn't passed its health checks yet.
    """

    checks: list[HealthCheckResult] = field(default_factory=list)
    skipped_checks: list[SkippedCheck] = field(default_factory=list)
    phases: list[Phase] = field(default_factory=list)
    exercises: list[dict[str, object]] = field(default_factory=list)
    # An entry is added whenever an nginx upstream address begins to serve a release.
    releases: list[Serving] = field(default_factory=list)
    # The losses that no host can report, such as those on a removed server.
    other_losses: list[Unknown] = field(default_factory=list)
    # The number of sessions that each candidate failed to take over from the old JVM in a restart;
    # None if it is unknown. Until the candidate is accepted, a rollback can restore them from disk.
    lost_by_candidate: dict[str, int | None] = field(default_factory=dict)
    # The PID of each JVM that has begun to share its sessions since nginx's last reload, by server
    # and slot.
    unrouted_givers: dict[tuple[str, str], int] = field(default_factory=dict)
    # Whether a step is known to have ended sessions.
    has_ended_sessions: bool = False
    # The keys of the slots whose sessions may end: a plan has said so and was allowed to, or the
    # operator has accepted the loss by its ID. That excuses no crash.
    excused_slots: set[str] = field(default_factory=set)
    # Whether a plan has given up the sessions in Redis, and was allowed to.
    may_leave_redis: bool = False
    # Whether the plan ends the sessions of all slots, as the way back to an adopted site does.
    is_loss_planned: bool = False
    # Whether the cached facts are from after the run's last change.
    has_final_facts: bool = False
    # Why sessions that should move into Redis have stayed in memory, if Redis is the cause.
    stopped_move: str = ""
    # Whether the run has stopped the last slot that used Redis for sessions. If so, the report
    # counts the sessions that remain in Redis as ended.
    has_left_redis: bool = False
    # Whether a plan that gives up the sessions in Redis has begun to take effect. If the run then
    # fails, only the visitors who came in the meantime have lost their sessions.
    has_begun_to_leave_redis: bool = False
    # The number of sessions that were moved to a new JVM, or into or out of Redis. The key is a
    # server, such as "app1", or a draining slot, such as "app1 (blue)".
    moved_sessions: dict[str, int] = field(default_factory=dict)
    # The number of sessions that each candidate loaded at its start. The number goes into
    # `moved_sessions` once the candidate passes its health checks.
    moved_by_candidate: dict[str, int] = field(default_factory=dict)
    # Whether a JVM exited before it could report how many sessions it had moved.
    has_uncounted_moves: bool = False
    # Maps the ID of each slot that has passed its health checks in this run to the name of the
    # slot's session cookie. "" means that the name is unknown.
    cookies: dict[str, str] = field(default_factory=dict)
    # The session cookie names that candidates have reported. Test visitors need the names during
    # the health checks, but `cookies` is filled only afterwards.
    candidate_cookies: set[str] = field(default_factory=set)
    returning: ReturningResults = field(default_factory=ReturningResults)
    # Why new JVMs have failed to read sessions in Redis, as the library names the causes.
    read_faults: set[str] = field(default_factory=set)
    # Whether those sessions may end.
    may_end_unreadable: bool = False
    # Whether the rehearsal has shown that the running release can't read the new one's sessions.
    breaks_old_release: bool = False
    # The hosts whose disk was full when a step failed.
    full_disks: set[str] = field(default_factory=set)
    # Whether the watch has seen a crash.
    has_crashed: bool = False
    # The pages that began to return a 4xx status or a login redirect after the cutover. The report
    # counts these responses as failed requests.
    refusing: list[str] = field(default_factory=list)
    # Whether the run has tried to start a JVM. Even a failed start may have migrated the database.
    started: bool = False
    # The outcome of each database migration, by host and migration name.
    migrations: dict[tuple[str, str], str] = field(default_factory=dict)
    # The run's last line, about requests and sessions; "" if the run had nothing to do.
    summary: str = ""

    def note_uncounted_loss(self, reason: str, is_accident: bool = False) -> None:
        self.other_losses.append(Unknown(reason, is_accident))
        self.has_ended_sessions = True

    def note_check(self, host: str, check: str, began: float, passed: bool) -> None:
        """Record a health check that has just ended; `began` is from the monotonic clock."""
        self.checks.append(HealthCheckResult(host, check, round(monotonic() - began, 2), passed))

    def note_skipped_check(self, host: str, check: str, reason: str) -> None:
        self.skipped_checks.append(SkippedCheck(host, check, reason))

    def begin_phase(self, title: str) -> None:
        if title and [title] != [each.title for each in self.phases[-1:] if each.passed]:
            self.phases.append(Phase(title, time()))

    def fail_phase(self) -> None:
        for each in self.phases[-1:]:
            each.passed = False
