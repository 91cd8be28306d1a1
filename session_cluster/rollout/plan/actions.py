"""The kinds of steps in a rollout, each with its title and its traits."""

from enum import Flag, StrEnum, auto
from typing import Self


class Trait(Flag):
    """What other modules need to know about an action."""

    # The output begins a new phase with the step.
    PHASE = auto()
    # The step leaves every slot as it is.
    READS = auto()
    # The step only asks, so it is no reason to lock a host.
    ASKS = auto()
    # The step's slots are candidates, whose new state applies only with ACCEPT.
    CANDIDATE = auto()
    # A server may refuse the step, and the rollout then goes on without it.
    REFUSABLE = auto()
    # The step moves sessions into Redis, or out of it.
    MOVES = auto()
    # The step watches real visitors for `watch_seconds`.
    WATCHES = auto()
    # The step can cost a visitor the session, so the test sessions are checked around it.
    RISKS_SESSIONS = auto()
    # A failure is reported as a failed health check.
    HEALTH_CHECK = auto()
    # A failure is evidence against the new release, also if an old JVM has crashed meanwhile.
    TESTS_RELEASE = auto()
    # A failure may be due to a Redis that has evicted a test session.
    NEEDS_SESSION = auto()
    # At a failure, real visitors have already reached the new release.
    AFTER_CUTOVER = auto()

    RELEASE_CHECK = PHASE | CANDIDATE | HEALTH_CHECK | TESTS_RELEASE
    WATCH = PHASE | READS | WATCHES | TESTS_RELEASE | AFTER_CUTOVER
    MOVE = PHASE | REFUSABLE | MOVES | RISKS_SESSIONS


NO_TRAITS = Trait(0)


class Action(StrEnum):
    """ROUTE reloads nginx, and the other actions apply to slots."""

    label: str
    traits: Trait

    def __new__(cls, value: str, label: str = "", traits: Trait = NO_TRAITS) -> Self:
        action = str.__new__(cls, value)
        action._value_, action.label, action.traits = value, label, traits
        return action

    def has(self, trait: Trait) -> bool:
        return trait in self.traits

    ROUTE = "route", "Route requests", Trait.RISKS_SESSIONS
    PROBE = "probe", "Check that the others respond", Trait.READS | Trait.ASKS | Trait.HEALTH_CHECK
    SUSPEND = "suspend", "Save the sessions and stop", Trait.PHASE
    START = "start", "Start", Trait.RELEASE_CHECK
    CHECK = (
        "check",
        "Run the health checks",
        Trait.RELEASE_CHECK | Trait.READS | Trait.NEEDS_SESSION,
    )
    ACCEPT = "accept", "Record as healthy"
    RECHECK = (
        "recheck",
        "Run the journey on the previous release",
        Trait.PHASE | Trait.READS | Trait.ASKS,
    )
    REVERT = "revert", "Return to the last checked state", Trait.PHASE
    HAND_OVER = "hand_over", "Hand the sessions over", Trait.PHASE | Trait.REFUSABLE
    TRY_LOGIN = "try_login", "Test a login from the old JVM", Trait.PHASE | Trait.REFUSABLE
    STAND_BY = "stand_by", "Confirm that no session has begun"
    TRY_REDIS = "try_redis", "Test the sessions with the app's serializer", Trait.CANDIDATE
    TRY_MOVE = "try_move", "Test whether Redis can keep the sessions", Trait.NEEDS_SESSION
    MOVE = "move", "Move the sessions into Redis", Trait.MOVE
    ASSIGN = "assign", "Share out the sessions in Redis", Trait.REFUSABLE
    MOVE_OUT = "move_out", "Move the sessions out of Redis", Trait.MOVE
    DRAIN = "drain", "Drain"
    STOP = "stop", "Stop", Trait.RISKS_SESSIONS
    WATCH = "watch", "Watch the release", Trait.WATCH
    WATCH_MOVED = "watch_moved", "Watch the moved sessions", Trait.WATCH | Trait.ASKS

    # These never occur in a plan, and only label a StepError.
    # A request to the site has failed after the cutover.
    VISIT = "visit", "", Trait.TESTS_RELEASE | Trait.AFTER_CUTOVER
    # A check between two steps has found that a test visitor has lost its session.
    RETURN = "return", "", Trait.NEEDS_SESSION | Trait.AFTER_CUTOVER
    # A new plan is refused, or would make visitors wait unannounced.
    PLAN = "plan"
