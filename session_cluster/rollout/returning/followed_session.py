"""One returning visitor's session, and the tests that tell why it has stopped working."""

from contextlib import closing
from functools import partial
from time import monotonic

import httpx

from session_cluster.rollout.plan.model import IN_REDIS, Slot, Step
from session_cluster.rollout.returning.promises import acts_on
from session_cluster.rollout.returning.visitor_routes import Routes
from session_cluster.shared.cluster.journey import REFUSED_USER
from session_cluster.shared.visits import returning
from session_cluster.shared.visits.health_checks import shared_user_of
from session_cluster.shared.visits.in_redis import forget
from session_cluster.shared.visits.orders import keep_session, log_out
from session_cluster.shared.visits.retrying import keep_trying, within
from session_cluster.shared.visits.sessions import session_keys
from session_cluster.shared.visits.visitor import Visitor
from session_cluster.shared.visits.walk import StepFailedError

# The steps that reroute or move sessions. Visitors use their sessions before and after each.
CHECKED_ACTIONS = ("route", "move", "move_out", "stop")
# Limits the requests of one check, and the logins that try to explain a loss.
MOST_REPEATS = 5
# With these statuses, nginx_site turns clients away: auth_basic, deny, no location, limit_req.
TURNED_AWAY = (401, 403, 404, 429)
NO_SESSION = (
    "the journey creates no session, or passes without one. Set a journey that logs in or fills a "
    "cart: `session-cluster docs journey`"
)


class UncheckableError(Exception):
    """The visitor has no session that could judge a change; the message says why."""


def place_of(slot: Slot) -> str:
    """Return where a slot's sessions are. Each place gets one returning visitor."""
    return IN_REDIS if slot.profile.in_redis else f"on {slot}"


class FollowedSession:
    """A test session that has begun on `slot`."""

    def __init__(self, routes: Routes, slot: Slot) -> None:
        """Take the journey; raises UncheckableError."""
        self._routes, self._run, self.slot, self.place = routes, routes.run, slot, place_of(slot)
        # The rollout's steps since then.
        self.steps: list[Step] = []
        # Why its loss would break no promise, if that is so.
        self.excuse = ""
        # The library has agreed to move and save it like a real one.
        self.is_carried = False
        self._needs_same_cookie = False
        self._process = routes.known_process(slot)
        self._visitor = self._arrive()
        self._note_success()

    def _arrive(self) -> Visitor:
        visits, reason = self._routes.for_new_visitors(self.slot), NO_SESSION
        try:
            if visitor := returning.get_session(visits, self._routes.timeout):
                return visitor
        except StepFailedError as error:
            reason = f"the test visitor got no session before the change, at {error}"
        visits.forget()
        raise UncheckableError(reason)

    def calibrate(self) -> None:
        """Make sure that the session works, and would show its loss; raises UncheckableError."""
        visitor, timeout = self._visitor, self._routes.timeout
        direct = self._routes.direct(self.slot)
        cookies = direct.session_cookies(visitor.cookies)
        if error := self.failed_use():
            raise UncheckableError(f"the test session failed before the change, at {error}")
        # Some apps change the session's ID with every request.
        is_stable = cookies == direct.session_cookies(visitor.cookies)
        after_loss = returning.cookies_after_loss(visitor, direct, timeout)
        if after_loss is None:
            # A remember-me cookie can log the visitor in again, but doesn't restore its content.
            self._needs_same_cookie = is_stable and not returning.shows_own_content(visitor)
        elif after_loss and is_stable:
            self._needs_same_cookie = True
        else:
            raise UncheckableError(NO_SESSION)
        if not self.slot.profile.in_redis:
            twin = direct.receive_copy(visitor, timeout)
            with closing(twin.client):
                self.is_carried = keep_session(twin)

    def log_out(self) -> None:
        """Tell each JVM directly, because nginx may be holding requests."""
        for slot in self._routes.slots_with_sessions_of(self.slot):
            twin = self._routes.direct(slot).receive_copy(self._visitor, self._routes.timeout)
            with closing(twin.client):
                log_out(twin)

    def end(self) -> None:
        """Log out, and delete the session from Redis, in case that the app lacks the library."""
        self.log_out()
        cookies = (self._cookies, self._visitor.cookies)
        forget(
            self._run, {key for each in cookies for key in session_keys(self._run.settings, each)}
        )

    # Using it.

    def failed_use(self) -> StepFailedError | None:
        try:
            self._use()
        except StepFailedError as error:
            return error
        return None

    def failed_retries(self, setting: str) -> StepFailedError | None:
        """Repeat the request after server errors, for as many seconds as a setting allows."""
        seconds = getattr(self._run.settings, setting)
        return keep_trying(returning.RETURNING, seconds, setting, self._use).error

    def _use(self) -> None:
        """Repeat the journey's last step through each load balancer; raises StepFailedError."""
        visitor, routes = self._visitor, self._routes
        # Round robin takes the visitor to each server, unless other visitors come in between.
        repeats = min(max(routes.servers_in_round_robin, 1), MOST_REPEATS)
        for visits in routes.for_returning_visitors(self.slot):
            # This opens a new connection: an earlier one would stay with nginx's old workers.
            visits.receive(visitor, routes.timeout)
            use = partial(
                returning.use_session, visitor, visits, self._cookies, self._needs_same_cookie
            )
            with closing(visitor.client):
                for _ in range(repeats):
                    within(routes.timeout, use)
        self._note_success()

    def _note_success(self) -> None:
        self._cookies, self._seen_at = self._visitor.cookies, monotonic()
        self._seen_steps, self._seen_logins = len(self.steps), shared_user_of(self._run).logins
        self._run.test_sessions.update(session_keys(self._run.settings, self._cookies))

    # What has happened to it.

    @property
    def is_confirmed(self) -> bool:
        """Whether it has worked since the last step."""
        return self._seen_steps == len(self.steps)

    @property
    def has_restarted(self) -> bool:
        return acts_on(self.steps, ("suspend", "start"), [self.slot])

    @property
    def is_untouched(self) -> bool:
        """Whether a rollout has begun, but has only prepared other slots than the session's."""
        has_changed = any(step.action in CHECKED_ACTIONS for step in self.steps)
        return bool(self.steps) and not has_changed and not self.has_restarted

    @property
    def has_timed_out(self) -> bool:
        return monotonic() - self._seen_at >= self._run.settings.session_timeout_seconds

    @property
    def other_logins(self) -> int:
        """How many test visitors may have logged in since it last worked."""
        return shared_user_of(self._run).logins - self._seen_logins

    @property
    def _is_with_first_jvm(self) -> bool:
        """Whether the run has left it to the JVM where it began."""
        has_left = acts_on(self.steps, ("share", "move", "move_out", "stop"), [self.slot])
        is_balanced = self.slot.profile.in_redis and self._routes.servers_in_round_robin > 0
        return not (self.has_restarted or has_left or is_balanced)

    def is_explained_by_crash(self) -> bool:
        """Return whether the JVM with the only copy has ended without the run's doing."""
        if self.slot.profile.in_redis or not self._is_with_first_jvm:
            return False
        return self._routes.current_process(self.slot) not in (None, self._process)

    def is_explained_by_logins(self, logins: int) -> bool:
        """Try whether so many logins of the same user end a session."""
        visits = self._routes.direct(self._routes.active_slot_near(self.slot))
        return logins > 0 and returning.is_ended_by_logins(visits, min(logins, MOST_REPEATS))

    def has_outdated_journey(self) -> bool:
        """Return whether the session has gone to a release that may lack the journey's pages."""
        visits = self._routes.direct(self._routes.active_slot_near(self.slot))
        has_gone = self.slot.is_shared or not self._is_with_first_jvm
        return has_gone and visits.journeys[0] != self._visitor.journey

    def new_visitor_fails_too(self) -> bool:
        """Try whether a new visitor gets a server error, no response, or no access at all."""
        visits = self._routes.for_new_visitors(self._routes.active_slot_near(self.slot))
        try:
            visits.attempt(Visitor.arrive, self._routes.timeout)
        except StepFailedError as error:
            # A later step may fail because nginx or the app loses every session.
            needs_no_session = error.number == 1 or error.status == httpx.codes.TOO_MANY_REQUESTS
            is_turned_away = needs_no_session and error.status in TURNED_AWAY
            return error.is_passing or (is_turned_away and REFUSED_USER not in error.found)
        finally:
            visits.forget()
        return False
