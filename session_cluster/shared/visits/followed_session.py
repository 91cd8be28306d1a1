"""Follows a test session: begins it at one destination, returns with it to others, and ends it.

The checks "sessions", "shared session", "moved session", "login" and "returning visitor" all use
this module. They differ in where the session begins, what happens meanwhile, and where it returns.
"""

from contextlib import closing
from functools import partial
from time import monotonic
from typing import Self

from roles.agent.machine.network import TEST_HEADER
from session_cluster.shared.cluster.journey import StartPageStep, may_have_session, proves_sessions
from session_cluster.shared.visits.retrying import Verdict, error_of, keep_trying, within
from session_cluster.shared.visits.visitor import Visitor
from session_cluster.shared.visits.visits import Visits
from session_cluster.shared.visits.walk import SERVER_FAULT, StepFailedError

# The names of the checks in a run's report.
SESSIONS, MOVED, LOGIN = "sessions", "moved session", "login"
SHARED, RETURNING = "shared session", "returning visitor"
OLD_SESSION = "a session of the previous release can't be read: "
# When a new JVM takes over the in-memory sessions, test sessions are normally left behind. This
# request header tells the library to move the test session too.
AS_MOVING = {TEST_HEADER: "moving"}


class FollowedSession:
    """The session that `visitor` has got from `origin`.

    `select_session_cookies` picks the cookies whose change can show that the session is lost.
    """

    def __init__(self, visitor: Visitor, origin: Visits) -> None:
        self.visitor, self._select_session_cookies = visitor, origin.session_cookies
        # The visitor's cookies from the last time that its session worked.
        self.cookies = visitor.cookies
        # True if the journey's last step may pass without the session, so that only a changed
        # session cookie shows the loss.
        self.needs_same_cookie = False
        self._visited = [origin]

    @classmethod
    def begin(cls, visits: Visits, seconds: int) -> Self | None:
        """Begin a session that may move between JVMs; None if the journey creates no session.

        Raises StepFailedError if the journey fails.
        """

        def arrive(visitor: Visitor) -> None:
            visitor.client.headers.update(AS_MOVING)
            # Before the kit stops a slot, it waits for the slot's connections to close.
            with closing(visitor.client):
                visitor.arrive()

        visitor = visits.attempt_configured_journey(arrive, seconds)
        if visitor is None and not may_have_session(visits.journeys[0]):
            return None
        visitor = visitor or visits.attempt(arrive, seconds)
        session = cls(visitor, visits)
        if isinstance(visitor.journey[-1], StartPageStep):
            return session if visits.session_cookies(visitor.cookies) else None
        # Without a cookie or a value from a response, the app can't recognize the visitor.
        is_recognizable = visitor.cookies or any(step.takes for step in visitor.journey)
        return session if is_recognizable and may_have_session(visitor.journey) else None

    @classmethod
    def of(cls, visitor: Visitor, visits: Visits) -> Self | None:
        """Follow a visitor who has already completed the journey; None if it has no session."""
        if isinstance(visitor.journey[-1], StartPageStep):
            has_session = bool(visits.session_cookies(visitor.cookies))
        else:
            has_session = proves_sessions(visitor.journey)
        return cls(visitor, visits) if has_session else None

    @property
    def has_session_cookie(self) -> bool:
        return bool(self._select_session_cookies(self.cookies))

    def cookies_after_loss(self, visits: Visits, seconds: int) -> dict[str, str] | None:
        """Simulate a lost session, and return the session cookies that the app sets in response.

        The simulation sends the journey's last step without cookies. Returns None if the step
        fails, or if a loss can't be simulated.
        """
        if self.visitor.walk.has_token:
            # The app may find the session by the token in a request header, even without cookies.
            return None
        stranger = visits.receive_copy(self.visitor, seconds)
        stranger.client.cookies.clear()
        stranger.walk.login_url = None
        with visits, visits.receiving(stranger, seconds):
            error = error_of(within, seconds, stranger.look)
            return None if error else visits.session_cookies(stranger.cookies)

    def return_to(self, visits: Visits, seconds: int, repeats: int = 1) -> None:
        """Use the session on a new connection, without retries; raises StepFailedError."""
        with visits.receiving(self.visitor, seconds):
            for _ in range(repeats):
                within(seconds, self._use)

    def check(self, visits: Visits, check: str) -> Verdict:
        """Use the session on a slot with retries, and record the verdict in the run's report.

        "sessions" only repeats the journey's last step. The other checks also repeat the earlier
        pages, and accept the last page of the slot's own journey.
        """
        began, seconds = monotonic(), visits.settings.session_gate_timeout
        retry = partial(keep_trying, check, seconds, "session_gate_timeout")
        self.cookies = self.visitor.cookies
        self._visited.append(visits)
        with visits.receiving(self.visitor, seconds):
            if check == SESSIONS:
                clear_caches = visits.clear_caches_in_rollback
                verdict = retry(self._use, before_retry=clear_caches, prefix=OLD_SESSION)
            else:
                self.visitor.client.headers.update(AS_MOVING)
                verdict = retry(partial(self._use_with_either_journey, visits))
                verdict.reason = verdict.reason or self._server_error(seconds)
        visits.run.record.note_check(visits.member.name, check, began, not verdict.failed)
        return verdict

    def end(self) -> None:
        """End the session on the slots of the server where it began.

        The session may have been copied to the server's other slot. Each of the two JVMs then has
        its own record of the login.
        """
        for visits in self._visited:
            if visits.member == self._visited[0].member:
                visits.forget()

    def _use(self, needs_same_cookie: bool = False) -> None:
        """Repeat the journey's last step; raises StepFailedError if the session is lost."""
        self.visitor.look()
        journey, select = self.visitor.journey, self._select_session_cookies
        # A request for the start page succeeds even after the session is lost. The only sign of the
        # loss is then a changed session cookie.
        needs_same_cookie |= self.needs_same_cookie or isinstance(journey[-1], StartPageStep)
        if needs_same_cookie and select(self.visitor.cookies) != select(self.cookies):
            raise StepFailedError(len(journey), journey[-1], "the same session", "a new one", False)

    def _use_with_either_journey(self, visits: Visits) -> None:
        try:
            self._use()
        except StepFailedError as error:
            # The session may be intact despite this failure. The visitor may have used a journey
            # written for another release, in which the last page has a different URL or text. So
            # retry with the journey of the release under test.
            visitor, journey = self.visitor, visits.journeys[0]
            has_other_page = journey != visitor.journey and visitor.walk.can_take(journey[-1])
            if error.is_retryable or not has_other_page:
                raise
            visits.set_journey(visitor, journey)
            self._use(needs_same_cookie=True)

    def _server_error(self, seconds: int) -> str | None:
        """Repeat the journey's earlier GET steps, and return the first 5xx error.

        Other failures are ignored, because a page may legitimately differ now that the visitor has
        a session. For example, the login page may redirect a logged-in user.
        """
        for number, step in enumerate(self.visitor.journey[:-1], 1):
            if step.method == "GET" and not step.login and self.visitor.walk.can_take(step):
                error = error_of(within, seconds, partial(self.visitor.repeat, number))
                if error and error.status >= SERVER_FAULT:
                    return str(error)
        return None


def unreadable(visitor: Visitor, visits: Visits) -> str | None:
    """Return why a slot can't read a visitor's session from another release; None if it can."""
    session, seconds = FollowedSession.of(visitor, visits), visits.settings.session_gate_timeout
    if session and (error := error_of(session.return_to, visits, seconds)):
        # Clean up, because the failed request may have created a new session.
        visits.forget()
        return str(error)
    return None
