"""Follows one test session through a rollout, and diagnoses why the session stops working."""

from collections.abc import Callable
from contextlib import closing
from functools import partial
from time import monotonic

import gevent
import httpx

from session_cluster.rollout.plan.actions import Action, Trait
from session_cluster.rollout.plan.model import IN_REDIS, Place, Slot, Step
from session_cluster.rollout.returning.promises import acts_on
from session_cluster.rollout.returning.visitor_routes import Routes
from session_cluster.shared.visits.followed_session import RETURNING, FollowedSession
from session_cluster.shared.visits.https_only import https_advice
from session_cluster.shared.visits.in_redis import forget
from session_cluster.shared.visits.orders import keep_session, log_out
from session_cluster.shared.visits.retrying import error_of, keep_trying, within
from session_cluster.shared.visits.sessions import session_keys
from session_cluster.shared.visits.visitor import Visitor
from session_cluster.shared.visits.visits import Visits
from session_cluster.shared.visits.walk import HttpsRequiredError, StepFailedError, UserRefusedError

# The steps that reroute or move sessions. The test sessions are checked before and after each.
# A session check sends at most this many requests through each load balancer.
# `is_explained_by_logins` uses the same limit for its repeated logins.
MOST_REPEATS = 5
# A JWT has its time in whole seconds, so two logins within a second can get the same token.
DISTINCT_TOKEN_SECONDS = 1.1
# The statuses with which nginx itself rejects a request: 401 from auth_basic, 403 from deny, 404 if
# no location matches, and 429 from limit_req.
NGINX_REJECTION_STATUSES = (401, 403, 404, 429)
NO_SESSION = (
    "the journey creates no session, or passes without one. Set a journey that logs in or fills a "
    "cart: `session-cluster docs journey`"
)


class UncheckableError(Exception):
    """The test visitor has no session that is usable for the check. The message says why."""


def place_of(slot: Slot) -> Place:
    """Return where a slot's sessions are stored. Each such place gets one test session."""
    return IN_REDIS if slot.profile.in_redis else slot.place


class ReturningVisitor:
    """A test visitor whose session has begun on `slot`, and who returns through nginx."""

    def __init__(self, routes: Routes, slot: Slot) -> None:
        """Run the journey to create the session; raises UncheckableError."""
        self._routes, self._run, self.slot, self.place = routes, routes.run, slot, place_of(slot)
        # The rollout steps executed since the session was created.
        self.steps: list[Step] = []
        # Why the loss of the session would be acceptable; "" if the session must survive.
        self.excuse = ""
        # True if the library has confirmed that it will preserve this test session. Like a real
        # session, the test session then survives a restart or a change of JVM.
        self.is_carried = False
        self._process = routes.known_process(slot)
        self._session = self._arrive()
        self._visitor = self._session.visitor
        self._note_success()

    def _arrive(self) -> FollowedSession:
        visits, reason = self._routes.for_new_visitors(self.slot), NO_SESSION
        try:
            if session := FollowedSession.begin(visits, self._routes.timeout):
                return session
        except StepFailedError as error:
            reason = f"the test visitor got no session before the change, at {error}"
            if isinstance(error, HttpsRequiredError):
                reason += f". {https_advice(self._run.settings)}"
        visits.forget()
        raise UncheckableError(reason)

    def calibrate(self) -> None:
        """Check that the session works and that its loss is detectable; raises UncheckableError."""
        visitor, direct = self._visitor, self._routes.direct(self.slot)
        cookies = direct.session_cookies(visitor.cookies)
        if error := self.failed_use():
            raise UncheckableError(f"the test session failed before the change, at {error}")
        # Some apps change the session's ID with every request.
        is_stable = cookies == direct.session_cookies(visitor.cookies)
        after_loss = self._session.cookies_after_loss(direct, self._routes.timeout)
        if after_loss is None:
            # In a real session loss, unlike in the simulation, the visitor still has cookies. A
            # remember-me cookie could then log the visitor in to a new session and hide the loss.
            # To detect that case, require the session cookie to keep its value. A step that expects
            # content unique to this session detects the loss by itself.
            self._session.needs_same_cookie = is_stable and not visitor.walk.shows_own_content
        elif after_loss and is_stable:
            self._session.needs_same_cookie = True
        else:
            raise UncheckableError(NO_SESSION)
        if not self.slot.profile.in_redis:
            self.is_carried = bool(self._send_order(keep_session, self.slot))

    @property
    def has_only_a_token(self) -> bool:
        """Whether the login is a token in a header, for which the JVM has no session to move."""
        return self._visitor.walk.has_token and not self._session.has_session_cookie

    def _send_order(self, order: Callable[[Visitor], bool | None], slot: Slot) -> bool | None:
        """Send an order to a slot directly, as nginx may be delaying requests for a restart."""
        twin = self._routes.direct(slot).receive_copy(self._visitor, self._routes.timeout)
        with closing(twin.client):
            return order(twin)

    def log_out(self) -> None:
        for slot in self._routes.slots_with_sessions_of(self.slot):
            self._send_order(log_out, slot)

    def end(self) -> None:
        """Log out, and delete the session from Redis.

        In an app without the library, the logout alone may not end the session.
        """
        self.log_out()
        keys_of = partial(session_keys, self._run.settings)
        forget(self._run, {*keys_of(self._session.cookies), *keys_of(self._visitor.cookies)})

    # Using the session.

    def failed_use(self) -> StepFailedError | None:
        return error_of(self._use)

    def failed_retries(self, setting: str) -> StepFailedError | None:
        """Retry after server errors until the timeout named by `setting`; return any last error."""
        seconds = getattr(self._run.settings, setting)
        return keep_trying(RETURNING, seconds, setting, self._use).error

    def _use(self) -> None:
        """Repeat the journey's last step through each load balancer; raises StepFailedError."""
        # Send one request per app server, so that nginx's round robin tests the session on each
        # server. A server can still be missed if other visitors send requests at the same time.
        repeats = min(max(self._routes.servers_in_round_robin, 1), MOST_REPEATS)
        for visits in self._routes.for_returning_visitors(self.slot):
            # Open a new connection, because an existing connection may belong to an nginx worker
            # that still has the configuration from before the reload.
            self._session.return_to(visits, self._routes.timeout, repeats)
        self._note_success()

    def _note_success(self) -> None:
        self._session.cookies, self._seen_at = self._visitor.cookies, monotonic()
        self._seen_steps, self._seen_logins = len(self.steps), self._run.shared_user.logins
        self._run.test_sessions.update(session_keys(self._run.settings, self._session.cookies))

    # Diagnosing what has happened to the session.

    @property
    def is_confirmed(self) -> bool:
        """Whether the session has been used successfully since the last rollout step."""
        return self._seen_steps == len(self.steps)

    @property
    def has_restarted(self) -> bool:
        return acts_on(self.steps, (Action.SUSPEND, Action.START), [self.slot])

    @property
    def is_untouched(self) -> bool:
        """Whether the rollout has begun, but no step so far could have affected the session."""
        has_changed = any(step.action.has(Trait.RISKS_SESSIONS) for step in self.steps)
        return bool(self.steps) and not has_changed and not self.has_restarted

    @property
    def is_in_redis(self) -> bool:
        """Whether the steps so far have left the session in Redis."""
        is_there = self.slot.profile.in_redis
        for step in self.steps:
            own = [slot for slot in step.slots if slot.server == self.slot.server]
            is_saved = step.action is Action.ACCEPT and any(slot.takes_saved for slot in own)
            if step.owners:
                is_there = False
            elif is_saved or (step.action is Action.MOVE and own):
                is_there = True
        return is_there

    @property
    def has_timed_out(self) -> bool:
        timeout = self._run.settings.session_timeout_seconds or self.slot.session_seconds
        return monotonic() - self._seen_at >= timeout

    @property
    def other_logins(self) -> int:
        """How many test visitors may have logged in since the session last worked."""
        return self._run.shared_user.logins - self._seen_logins

    @property
    def _is_only_on_original_jvm(self) -> bool:
        """Whether the session is still served only by the JVM that created it."""
        moves = (Action.HAND_OVER, Action.TRY_LOGIN, Action.MOVE, Action.MOVE_OUT, Action.STOP)
        has_left = acts_on(self.steps, moves, [self.slot])
        is_balanced = self.slot.profile.in_redis and self._routes.servers_in_round_robin > 0
        return not (self.has_restarted or has_left or is_balanced)

    def is_explained_by_crash(self) -> bool:
        """Return whether the JVM with the session's only copy has exited unexpectedly."""
        if self.slot.profile.in_redis or not self._is_only_on_original_jvm:
            return False
        return self._routes.current_process(self.slot) not in (None, self._process)

    def is_explained_by_logins(self, logins: int) -> bool:
        """Test whether the app ends a session after `logins` further logins of the same user."""
        if logins == 0:
            return False
        seconds, visitors = self._run.settings.session_gate_timeout, 1 + min(logins, MOST_REPEATS)
        with self._routes.direct(self._routes.active_slot_near(self.slot)) as visits:
            try:
                first, *_ = (self._log_in_again(visits, seconds) for _ in range(visitors))
            except StepFailedError:
                return False
            error = error_of(within, seconds, first.look)
        return error is not None and not error.is_retryable

    def _log_in_again(self, visits: Visits, seconds: int) -> Visitor:
        if self.has_only_a_token:
            gevent.sleep(DISTINCT_TOKEN_SECONDS)
        return visits.attempt(Visitor.arrive, seconds)

    def has_outdated_journey(self) -> bool:
        """Return whether the session has moved to a release that lacks the journey's pages."""
        visits = self._routes.direct(self._routes.active_slot_near(self.slot))
        has_moved = self.slot.is_shared or not self._is_only_on_original_jvm
        journey, seconds = self._visitor.journey, self._routes.timeout
        if not has_moved or visits.journeys[0] == journey:
            return False
        with visits:
            error = error_of(visits.complete_journey, journey, Visitor.arrive, seconds, visits.port)
        return error is not None

    def new_visitor_fails_too(self) -> bool:
        """Test whether a new visitor also gets a server error, gets no response, or is rejected.

        If so, the test session's failure doesn't show that the session was lost.
        """
        with self._routes.for_new_visitors(self._routes.active_slot_near(self.slot)) as visits:
            error = error_of(visits.attempt, Visitor.arrive, self._routes.timeout)
        if error is None:
            return False
        # A rejection in the middle of the journey may mean that the site now loses every session.
        # Returning True would hide that fault. So count only the rejections that can't result from
        # a lost session: rate limiting (429), and a rejection of the first step.
        needs_no_session = error.number == 1 or error.status == httpx.codes.TOO_MANY_REQUESTS
        is_turned_away = needs_no_session and error.status in NGINX_REJECTION_STATUSES
        return error.is_retryable or (is_turned_away and not isinstance(error, UserRefusedError))
