"""Follows one test session through a rollout, and diagnoses why the session stops working.

A test visitor creates the session by running the journey (a scripted series of requests) on a slot,
one of an app server's two JVM instances.
"""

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
from session_cluster.shared.visits.https_only import https_advice
from session_cluster.shared.visits.in_redis import forget
from session_cluster.shared.visits.orders import keep_session, log_out
from session_cluster.shared.visits.retrying import keep_trying, within
from session_cluster.shared.visits.sessions import session_keys
from session_cluster.shared.visits.visitor import Visitor
from session_cluster.shared.visits.walk import HttpsRequiredError, StepFailedError

# The steps that reroute or move sessions. The test sessions are checked before and after each.
CHECKED_ACTIONS = ("route", "move", "move_out", "stop")
# A session check sends at most this many requests through each load balancer.
# `is_explained_by_logins` uses the same limit for its repeated logins.
MOST_REPEATS = 5
# The statuses with which nginx itself rejects a request: 401 from auth_basic, 403 from deny, 404 if
# no location matches, and 429 from limit_req.
NGINX_REJECTION_STATUSES = (401, 403, 404, 429)
NO_SESSION = (
    "the journey creates no session, or passes without one. Set a journey that logs in or fills a "
    "cart: `session-cluster docs journey`"
)


class UncheckableError(Exception):
    """The test visitor has no session that is usable for the check. The message says why."""


def place_of(slot: Slot) -> str:
    """Return where a slot's sessions are stored. Each such place gets one test session."""
    return IN_REDIS if slot.profile.in_redis else f"on {slot}"


class FollowedSession:
    """A test session that has begun on `slot`."""

    def __init__(self, routes: Routes, slot: Slot) -> None:
        """Run the journey to create the session; raises UncheckableError."""
        self._routes, self._run, self.slot, self.place = routes, routes.run, slot, place_of(slot)
        # The rollout steps executed since the session was created.
        self.steps: list[Step] = []
        # Why the loss of the session would be acceptable; "" if the session must survive.
        self.excuse = ""
        # True if the kit's Java library in the app has confirmed that it will preserve this test
        # session. Like a real session, the test session then survives a restart or a change of JVM.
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
            if isinstance(error, HttpsRequiredError):
                reason += f". {https_advice(self._run.settings)}"
        visits.forget()
        raise UncheckableError(reason)

    def calibrate(self) -> None:
        """Check that the session works and that its loss is detectable; raises UncheckableError."""
        visitor, timeout = self._visitor, self._routes.timeout
        direct = self._routes.direct(self.slot)
        cookies = direct.session_cookies(visitor.cookies)
        if error := self.failed_use():
            raise UncheckableError(f"the test session failed before the change, at {error}")
        # Some apps change the session's ID with every request.
        is_stable = cookies == direct.session_cookies(visitor.cookies)
        # Simulate a lost session by sending the journey's last step without cookies. `after_loss`
        # holds the session cookies that the app sets in response, or None if the step fails.
        #
        # Some journeys send a token in a header, which may identify the session without cookies.
        # For these journeys, the simulation is skipped and `after_loss` is None too.
        after_loss = returning.cookies_after_loss(visitor, direct, timeout)
        if after_loss is None:
            # In a real session loss, unlike in the simulation, the visitor still has cookies. A
            # remember-me cookie could then log the visitor in to a new session and hide the loss.
            # To detect that case, require the session cookie to keep its value. A step that expects
            # content unique to this session detects the loss by itself.
            self._needs_same_cookie = is_stable and not returning.shows_own_content(visitor)
        elif after_loss and is_stable:
            self._needs_same_cookie = True
        else:
            raise UncheckableError(NO_SESSION)
        if not self.slot.profile.in_redis:
            visitor_copy = direct.receive_copy(visitor, timeout)
            with closing(visitor_copy.client):
                self.is_carried = keep_session(visitor_copy)

    def log_out(self) -> None:
        """Log out on each JVM directly, because nginx may be delaying requests for a restart."""
        for slot in self._routes.slots_with_sessions_of(self.slot):
            visitor_copy = self._routes.direct(slot).receive_copy(
                self._visitor, self._routes.timeout
            )
            with closing(visitor_copy.client):
                log_out(visitor_copy)

    def end(self) -> None:
        """Log out, and delete the session from Redis.

        In an app without the kit's Java library, the logout alone may not end the session.
        """
        self.log_out()
        cookies = (self._cookies, self._visitor.cookies)
        forget(
            self._run, {key for each in cookies for key in session_keys(self._run.settings, each)}
        )

    # Using the session.

    def failed_use(self) -> StepFailedError | None:
        try:
            self._use()
        except StepFailedError as error:
            return error
        return None

    def failed_retries(self, setting: str) -> StepFailedError | None:
        """Retry after server errors until the timeout named by `setting`; return any last error."""
        seconds = getattr(self._run.settings, setting)
        return keep_trying(returning.RETURNING, seconds, setting, self._use).error

    def _use(self) -> None:
        """Repeat the journey's last step through each load balancer; raises StepFailedError."""
        visitor, routes = self._visitor, self._routes
        # Send one request per app server, so that nginx's round robin tests the session on each
        # server. A server can still be missed if other visitors send requests at the same time.
        repeats = min(max(routes.servers_in_round_robin, 1), MOST_REPEATS)
        for visits in routes.for_returning_visitors(self.slot):
            # Open a new connection, because an existing connection may belong to an nginx worker
            # that still has the configuration from before the reload.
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

    # Diagnosing what has happened to the session.

    @property
    def is_confirmed(self) -> bool:
        """Whether the session has been used successfully since the last rollout step."""
        return self._seen_steps == len(self.steps)

    @property
    def has_restarted(self) -> bool:
        return acts_on(self.steps, ("suspend", "start"), [self.slot])

    @property
    def is_untouched(self) -> bool:
        """Whether the rollout has begun, but no step so far could have affected the session."""
        has_changed = any(step.action in CHECKED_ACTIONS for step in self.steps)
        return bool(self.steps) and not has_changed and not self.has_restarted

    @property
    def has_timed_out(self) -> bool:
        return monotonic() - self._seen_at >= self._run.settings.session_timeout_seconds

    @property
    def other_logins(self) -> int:
        """How many test visitors may have logged in since the session last worked."""
        return shared_user_of(self._run).logins - self._seen_logins

    @property
    def _is_only_on_original_jvm(self) -> bool:
        """Whether the session is still served only by the JVM that created it."""
        has_left = acts_on(self.steps, ("share", "move", "move_out", "stop"), [self.slot])
        is_balanced = self.slot.profile.in_redis and self._routes.servers_in_round_robin > 0
        return not (self.has_restarted or has_left or is_balanced)

    def is_explained_by_crash(self) -> bool:
        """Return whether the JVM with the session's only copy has exited unexpectedly."""
        if self.slot.profile.in_redis or not self._is_only_on_original_jvm:
            return False
        return self._routes.current_process(self.slot) not in (None, self._process)

    def is_explained_by_logins(self, logins: int) -> bool:
        """Test whether the app ends a session after `logins` further logins of the same user."""
        visits = self._routes.direct(self._routes.active_slot_near(self.slot))
        return logins > 0 and returning.is_ended_by_logins(visits, min(logins, MOST_REPEATS))

    def has_outdated_journey(self) -> bool:
        """Return whether the session has moved to a release that may lack the journey's pages."""
        visits = self._routes.direct(self._routes.active_slot_near(self.slot))
        has_moved = self.slot.is_shared or not self._is_only_on_original_jvm
        return has_moved and visits.journeys[0] != self._visitor.journey

    def new_visitor_fails_too(self) -> bool:
        """Test whether a new visitor also gets a server error, gets no response, or is rejected.

        If so, the test session's failure doesn't show that the session was lost.
        """
        visits = self._routes.for_new_visitors(self._routes.active_slot_near(self.slot))
        try:
            visits.attempt(Visitor.arrive, self._routes.timeout)
        except StepFailedError as error:
            # A rejection in the middle of the journey may mean that the site now loses every
            # session. Returning True would hide that fault. So count only the rejections that can't
            # result from a lost session: rate limiting (429), and a rejection of the first step.
            needs_no_session = error.number == 1 or error.status == httpx.codes.TOO_MANY_REQUESTS
            is_turned_away = needs_no_session and error.status in NGINX_REJECTION_STATUSES
            return error.is_retryable or (is_turned_away and REFUSED_USER not in error.found)
        finally:
            visits.forget()
        return False
