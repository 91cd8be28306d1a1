"""A returning visitor: a test visitor who gets a session before a change, and uses it afterwards.

The visitor gets the session by sending the journey, a scripted list of requests. Each function's
`visits` argument determines whether the requests go through nginx, or directly to a slot (one of
the two JVM instances of an app server).
"""

from collections.abc import Mapping
from contextlib import closing
from functools import partial
from time import monotonic

from roles.agent.machine.network import TEST_HEADER
from session_cluster.shared.cluster.journey import UNIQUE, StartPageStep, may_have_session
from session_cluster.shared.reports.record import record_of
from session_cluster.shared.visits.health_checks import Visits
from session_cluster.shared.visits.retrying import keep_trying, within
from session_cluster.shared.visits.visitor import Visitor
from session_cluster.shared.visits.walk import SERVER_FAULT, StepFailedError

# The names of the checks in a run's report.
MOVED, SHARED, RETURNING = "moved session", "shared session", "returning visitor"
# When a new JVM takes over the in-memory sessions, test sessions are normally left behind. This
# request header tells the kit's Java code inside the app to move the test session too.
AS_MOVING = {TEST_HEADER: "moving"}


def get_session(visits: Visits, seconds: int) -> Visitor | None:
    """Return a visitor with a session, or None if the journey makes none.

    Raises StepFailedError if the journey fails.
    """
    if not may_have_session(visits.journeys[0]):
        return None

    def arrive(visitor: Visitor) -> None:
        visitor.client.headers.update(AS_MOVING)
        # Don't leave the connection open. Before the kit stops a slot, it waits for the slot's
        # connections to close.
        with closing(visitor.client):
            visitor.arrive()

    visitor = visits.attempt(arrive, seconds)
    if isinstance(visitor.journey[-1], StartPageStep):
        return visitor if visits.session_cookies(visitor.cookies) else None
    # Without a cookie or a value from a response, the app can't recognize the visitor.
    is_recognizable = visitor.cookies or any(step.takes for step in visitor.journey)
    return visitor if is_recognizable and may_have_session(visitor.journey) else None


def shows_own_content(visitor: Visitor) -> bool:
    """Return whether the journey's last step checks for content that is unique to this visitor."""
    last = visitor.journey[-1]
    return UNIQUE in f"{last.shows}{last.gives}"


def use_session(
    visitor: Visitor, visits: Visits, cookies: Mapping[str, str], needs_same_cookie: bool = False
) -> None:
    """Repeat the journey's last step; raises StepFailedError.

    `cookies` holds the visitor's cookies from the last time that its session worked.
    """
    visitor.look()
    step = visitor.journey[-1]
    is_replaced = visits.session_cookies(visitor.cookies) != visits.session_cookies(cookies)
    # A request for the start page succeeds even after the session is lost. The only sign of the
    # loss is then a changed session cookie.
    if is_replaced and (needs_same_cookie or isinstance(step, StartPageStep)):
        number = len(visitor.journey)
        raise StepFailedError(number, step, "the same session", "a new one", is_retryable=False)


def _use_with_either_journey(visitor: Visitor, visits: Visits, cookies: Mapping[str, str]) -> None:
    try:
        use_session(visitor, visits, cookies)
    except StepFailedError as error:
        # The session may be intact despite this failure. The visitor may have used a journey
        # written for another release, in which the last page has a different URL or text. So retry
        # with the journey of the release under test.
        journey = visits.journeys[0]
        if (
            error.is_retryable
            or journey == visitor.journey
            or not visitor.walk.can_take(journey[-1])
        ):
            raise
        visits.set_journey(visitor, journey)
        use_session(visitor, visits, cookies, needs_same_cookie=True)


def failed_return(visitor: Visitor, visits: Visits, check: str) -> str | None:
    """Test whether a slot can use a session that another JVM created; return the error or None."""
    began, seconds = monotonic(), visits.settings.session_gate_timeout
    visits.receive(visitor, seconds)
    visitor.client.headers.update(AS_MOVING)
    with closing(visitor.client):
        last_step = partial(_use_with_either_journey, visitor, visits, visitor.cookies)
        tried = keep_trying(check, seconds, "session_gate_timeout", last_step)
        error = tried.failed or _server_error(visitor, seconds)
    visits.said += tried.said
    record_of(visits.run).note_check(visits.member.name, check, began, not error)
    return error and error.removeprefix(f"{check}: ")


def _server_error(visitor: Visitor, seconds: int) -> str | None:
    """Repeat the journey's earlier GET steps, and return the first 5xx error.

    Other failures are ignored, because a page may legitimately differ now that the visitor has a
    session. For example, the login page may redirect a logged-in user.
    """
    for number, step in enumerate(visitor.journey[:-1], 1):
        if step.method == "GET" and not step.login and visitor.walk.can_take(step):
            try:
                within(seconds, partial(visitor.repeat, number))
            except StepFailedError as error:
                if error.status >= SERVER_FAULT:
                    return str(error)
    return None


def cookies_after_loss(visitor: Visitor, visits: Visits, seconds: int) -> dict[str, str] | None:
    """Simulate a lost session, and return the session cookies that the app sets in response.

    The simulation sends the journey's last step without cookies. Returns None if the step fails, or
    if a loss can't be simulated.
    """
    if visitor.walk.has_token:
        # The journey sends a token in a request header. The app may find the session by that token,
        # even without cookies.
        return None
    stranger = visits.receive_copy(visitor, seconds)
    stranger.client.cookies.clear()
    stranger.walk.login_url = None
    visits.receive(stranger, seconds)
    try:
        within(seconds, stranger.look)
        return visits.session_cookies(stranger.cookies)
    except StepFailedError:
        return None
    finally:
        visits.forget()


def is_ended_by_logins(visits: Visits, logins: int) -> bool:
    """Test whether the app ends a session after its user logs in `logins` more times."""
    seconds = visits.settings.session_gate_timeout
    try:
        first, *_ = (visits.attempt(Visitor.arrive, seconds) for _ in range(1 + logins))
        try:
            within(seconds, first.look)
        except StepFailedError as error:
            return not error.is_retryable
    except StepFailedError:
        return False
    finally:
        visits.forget()
    return False
