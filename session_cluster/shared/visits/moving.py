"""The proof of a handover: a journey that has begun on the old slot continues on the new one."""

from contextlib import closing
from functools import partial
from time import monotonic

from roles.agent.machine.network import TEST_HEADER
from session_cluster.shared.cluster.journey import StartPage, may_have_session
from session_cluster.shared.reports.record import record_of
from session_cluster.shared.visits.health_checks import Visits
from session_cluster.shared.visits.retrying import Tried, keep_trying, within
from session_cluster.shared.visits.sessions import session_cookies
from session_cluster.shared.visits.visitor import Visitor
from session_cluster.shared.visits.walk import SERVER_FAULT, StepFailedError

MOVED = "moved session"
# The library hands such a test session over, unlike others.
AS_MOVING = {TEST_HEADER: "moving"}


def begin_move(old: Visits) -> Visitor | None:
    """Return a visitor with a session that will be handed over, if the slot gives one."""
    if not may_have_session(old.journeys[0]):
        return None

    def arrive(visitor: Visitor) -> None:
        visitor.client.headers.update(AS_MOVING)
        # An open connection would delay the slot's stop.
        with closing(visitor.client):
            visitor.arrive()

    try:
        visitor = old.attempt(arrive, old.settings.session_gate_timeout, old.port)
    except StepFailedError as error:
        old.said.append(f"no test session could be moved: {error}")
        return None
    return visitor if old.expects_session(visitor) else None


def failed_move(visitor: Visitor, new: Visits) -> str | None:
    """Return why a visitor can't go on with the session that was handed over."""
    began, seconds = monotonic(), new.settings.session_gate_timeout
    visitor.move_to(new.visitor(new.port, seconds))
    visitor.client.headers.update(AS_MOVING)
    with closing(visitor.client):
        error = _failed_last_step(visitor, new) or _server_error(visitor, seconds)
    record_of(new.run).note_check(new.member.name, MOVED, began, not error)
    return f"a test visitor's session fails on the new release at {error}" if error else None


def _failed_last_step(visitor: Visitor, new: Visits) -> str | None:
    session, begun = session_cookies(new.settings, visitor.cookies), visitor.journey

    def look() -> None:
        visitor.look()
        step, now = visitor.journey[-1], session_cookies(new.settings, visitor.cookies)
        # A start page shows only by its cookie what it has lost, and another journey may too.
        if now != session and (isinstance(step, StartPage) or visitor.journey != begun):
            number = len(visitor.journey)
            raise StepFailedError(number, step, "the same session", "a new one", is_passing=False)

    def keep_looking() -> Tried:
        return keep_trying(MOVED, new.settings.session_gate_timeout, "session_gate_timeout", look)

    tried = keep_looking()
    if tried.failed and not tried.has_timed_out:
        # The page may have another path or text in this release.
        journey = new.journeys[0]
        if journey != begun and visitor.walk.can_take(journey[-1]):
            visitor.change_journey(journey)
            tried = keep_looking()
    new.said += tried.said
    return tried.failed.removeprefix(f"{MOVED}: ") if tried.failed else None


def _server_error(visitor: Visitor, seconds: int) -> str | None:
    """Repeat the other pages. They may differ now, as a login page does after the login."""
    for number, step in enumerate(visitor.journey[:-1], 1):
        if step.method == "GET" and not step.login and visitor.walk.can_take(step):
            try:
                within(seconds, partial(visitor.repeat, number))
            except StepFailedError as error:
                if error.status >= SERVER_FAULT:
                    return str(error)
    return None
