"""Runs two health checks from the control machine, before a slot gets traffic.

The "sessions" check passes if the new release can read a session of the previous release. The
"smoke" check passes if a new visitor can complete the journey. If the site stores sessions in
Redis, the smoke check must also find that visitor's session in Redis.
"""

from collections.abc import Mapping, Sequence
from time import monotonic

from roles.app.dependencies import missing_session_starters
from session_cluster.shared.cluster.journey import may_have_session
from session_cluster.shared.visits.followed_session import SESSIONS, FollowedSession
from session_cluster.shared.visits.https_only import https_advice
from session_cluster.shared.visits.in_redis import SessionDeletionResult, refused_sessions
from session_cluster.shared.visits.retrying import Verdict, within
from session_cluster.shared.visits.sessions import session_keys
from session_cluster.shared.visits.visitor import Visitor
from session_cluster.shared.visits.visits import SMOKE, Visits
from session_cluster.shared.visits.walk import HttpsRequiredError, StepFailedError, UserRefusedError

# A new JVM is slow, so a test visitor warms it up by repeating a request, at most 30 times. The
# warm-up ends early once responses stop getting faster. For example, the best time so far is
# 100 ms, and the next 4 requests each take 90 ms or more.
WARM_UP_WINDOW, MAX_WARM_UP_REQUESTS = 4, 30
WARM_DURATION_RATIO = 0.9
OTHER_JOURNEY = (
    "The check used the currently configured journey, which may not fit the older release. Set "
    "another journey with `--data journey=…`"
)
CHECK_THE_USER = "Check that the user exists, and its password"
NO_USER_YET = (
    "If the database is new, deploy once with `--data 'journey=[]'`, create the user on the site, "
    "and run `session-cluster verify`"
)


def is_warm(seconds: Sequence[float]) -> bool:
    """Return whether response times have stopped improving, given each request's duration."""
    last, before = seconds[-WARM_UP_WINDOW:], seconds[:-WARM_UP_WINDOW]
    return len(before) >= WARM_UP_WINDOW and min(last) >= WARM_DURATION_RATIO * min(before)


class HealthChecks:
    """The health checks of the slot that `visits` reaches."""

    def __init__(self, visits: Visits) -> None:
        self.visits, self._run, self._settings = visits, visits.run, visits.settings
        self._since = monotonic()
        self._old_session: FollowedSession | None = None

    def create_test_session(self) -> None:
        """Create a test session on the running release, which the new release must later read."""
        visits, seconds = self.visits, self._settings.session_gate_timeout
        facts = self._run.facts(visits.member)
        if not facts.active or not may_have_session(visits.journeys[0]):
            return
        port = facts.port or self._settings.app_port
        try:
            visitor = visits.complete_journey(visits.journeys[0], Visitor.arrive, seconds, port)
        except StepFailedError as error:
            reason = f"no test session from the running release: {error}"
            visits.said.append(reason)
            self._run.record.note_skipped_check(visits.member.name, SESSIONS, reason)
            return
        # Close the connection, because the server is drained next, and draining waits for open
        # connections.
        visitor.client.close()
        self._old_session = FollowedSession.of(visitor, visits)

    def verdict(self, keeps_in_redis: bool, warms_up: bool = True) -> Verdict:
        """Run the health checks, and return the verdict of the check that has failed, if any.

        The "sessions" check comes first. Its visitor logs out before the smoke check logs in,
        because an app may allow only one session per user.

        If both checks fail, the smoke check's verdict is returned. Its error is the more serious,
        because it means that even new visitors can't use the server.
        """
        visits, old = self.visits, self._old_session
        sessions = old.check(visits, SESSIONS) if old else Verdict(SESSIONS)
        visits.said += sessions.said
        visits.log_out()
        began = monotonic()
        visitor, smoke = visits.new_session()
        visits.said += filter(None, [*smoke.said, visitor.walk.doubt if visitor else None])
        if smoke.error:
            smoke.reason = f"{smoke.reason}{self._advice(smoke.error)}"
        if visitor and warms_up and not sessions.failed:
            self._warm_up(visitor)
        # Save the cookies first, because the logout may delete them.
        new = visitor and FollowedSession.of(visitor, visits)
        forgotten = visits.forget()
        if keeps_in_redis and new:
            smoke.reason = self._redis_check(new.cookies, forgotten)
        self._run.record.note_check(visits.member.name, SMOKE, began, not smoke.failed)
        return smoke if smoke.failed else sessions

    def _advice(self, error: StepFailedError) -> str:
        """Return the likely cause or remedy of a failed smoke check, to append to its error."""
        run, member, revision = self._run, self.visits.member, self.visits.revision
        if isinstance(error, HttpsRequiredError):
            return f". {https_advice(self._settings)}"
        refused = refused_sessions(run, monotonic() - self._since)
        advice = f"; {refused}" if refused else ""
        if isinstance(error, UserRefusedError) and not refused:
            is_new = not any(run.facts(server).healthy for server in run.cluster.app)
            advice = f". {CHECK_THE_USER}{f'. {NO_USER_YET}' if is_new else ''}"
        if run.command.rolls_back and run.journeys.may_have_wrong_journey(member, revision):
            return f"{advice}. {OTHER_JOURNEY}"
        return advice

    def _redis_check(
        self, cookies: Mapping[str, str], forgotten: SessionDeletionResult
    ) -> str | None:
        if forgotten.trouble:
            return forgotten.trouble
        if forgotten.keys.intersection(session_keys(self._settings, cookies)):
            return None
        names = ", ".join(sorted(cookies)) or "none"
        jar = self._run.decision.artifact
        missing = missing_session_starters(jar) if jar else ()
        advice = (
            f"Add {' and '.join(missing)} to the app's build."
            if missing
            else "Check that the JAR has Spring Session's Redis starter, that its code sets no "
            "other namespace or Redis, and that the journey creates a session."
        )
        return (
            "the test visitor has no session in the kit's Redis under "
            f"{self._settings.session_namespace}:sessions: (its cookies: {names}). {advice}"
        )

    def _warm_up(self, visitor: Visitor) -> None:
        seconds = list[float]()
        try:
            while len(seconds) < MAX_WARM_UP_REQUESTS and not is_warm(seconds):
                began = monotonic()
                within(self._settings.smoke_timeout, visitor.look)
                seconds.append(monotonic() - began)
        except StepFailedError as error:
            self.visits.said.append(f"failed while warming up: {error}")
