"""Runs two health checks from the control machine, before a slot gets traffic.

A slot is one of the two JVM instances of an app server. Both checks use test visitors, which are
HTTP clients that send the journey (a scripted list of requests).

The "sessions" check passes if the new release can read a session of the previous release. The
"smoke" check passes if a new visitor can complete the journey. If the site stores sessions in
Redis, the smoke check must also find that visitor's session in Redis.
"""

import re
from collections.abc import Callable, Mapping, Sequence
from contextlib import closing
from copy import copy
from dataclasses import dataclass, replace
from functools import cache, partial
from time import monotonic

import httpx

from roles.agent.machine.network import ProbeResponse
from roles.app.dependencies import missing_session_starters
from roles.engine.member import Member
from roles.engine.pyinfra_internals import transport_of
from session_cluster.shared.cluster.journey import (
    REFUSED_USER,
    JourneyStep,
    StartPageStep,
    may_have_session,
)
from session_cluster.shared.cluster.secrets import journey_secrets
from session_cluster.shared.reports.record import record_of, reported_cookie_names
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.clients import server_client
from session_cluster.shared.visits.https_only import https_advice
from session_cluster.shared.visits.in_redis import (
    SessionDeletionResult,
    clear_caches,
    forget,
    refused_sessions,
)
from session_cluster.shared.visits.journeys import journeys_of
from session_cluster.shared.visits.orders import log_out
from session_cluster.shared.visits.retrying import RetryResult, keep_trying, within
from session_cluster.shared.visits.sessions import expects_session, session_cookies, session_keys
from session_cluster.shared.visits.visitor import Visitor
from session_cluster.shared.visits.walk import HttpsRequiredError, StepFailedError

# The names of this module's checks. Two other health checks, "start" and "readiness", run on the
# app server instead.
SESSIONS, SMOKE = "sessions", "smoke"
# A new JVM is slow, so a test visitor warms it up by repeating a request, at most 30 times. The
# warm-up ends early once responses stop getting faster. For example, the best time so far is
# 100 ms, and the next 4 requests each take 90 ms or more.
WARM_UP_WINDOW, MAX_WARM_UP_REQUESTS = 4, 30
WARM_DURATION_RATIO = 0.9
OLD_SESSION = "a session of the previous release can't be read"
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


@dataclass
class SharedUser:
    """The state that all test visitors share, because they all log in as the same user.

    An app may limit each user's sessions, as with Spring Security's maximumSessions. A further
    login is then refused, or ends the oldest session.
    """

    # The number of journeys started so far. Each journey may include a login. If this number has
    # grown since a session last worked, another visitor's login may have ended that session.
    logins: int = 0
    # Logs out the test visitors that monitor their sessions throughout a rollout, so that the app
    # accepts another login. Returns True if there were any visitors to log out.
    free_sessions: Callable[[], bool] = lambda: False


@cache
def shared_user_of(run: Run) -> SharedUser:
    return SharedUser()


class Visits:
    """Runs the test visitors of one slot, and collects their messages for the user in `said`.

    Set `is_plain` to test an app that the kit didn't start. The visitors then use the site's
    http:// URL, even if the site has HTTPS. Such an app may ignore X-Forwarded-Proto and redirect
    from https:// to http://. A visitor would mistake that for a redirect to another site.

    `revision` names the revision (a release plus its settings) to test, and is used to look up the
    journey that was stored with it. The default is the revision that the server should run after
    this command.
    """

    def __init__(
        self, run: Run, member: Member, port: int, is_plain: bool = False, revision: str = ""
    ) -> None:
        self.run, self.member, self.settings = run, member, run.settings
        self.port, self._cluster, self.revision = port, run.cluster, revision
        if is_plain:
            plain = run.settings.model_copy(update={"tls": "off", "http_port": 80})
            self._cluster = replace(run.cluster, settings=plain)
        self.said: list[str] = []
        # Whether the smoke check still got a 5xx or no response when smoke_timeout expired.
        self.has_timed_out = False
        self._since = monotonic()
        self._secrets = journey_secrets(self.settings.journey)
        # Each visitor who may have to log out, with the port to send the logout to.
        self._visitors: list[tuple[Visitor, int]] = []
        self._session_keys = set[str]()
        # The visitor whose session was created by the previous release, for the "sessions" check.
        self._probe: Visitor | None = None
        self._probe_cookies = dict[str, str]()

    @property
    def journeys(self) -> list[list[JourneyStep]]:
        return journeys_of(self.run).of(self.member, self.revision)

    def expects_session(self, visitor: Visitor) -> bool:
        settings = self.settings.model_copy(update={"journey": visitor.journey})
        return expects_session(settings, visitor.cookies)

    def session_cookies(self, cookies: Mapping[str, str]) -> dict[str, str]:
        """Return the entries of `cookies` that are session cookies.

        A session cookie has a default name, a configured name, or a name that a JVM has reported.
        """
        reported = reported_cookie_names(self.run)
        named = {name: value for name, value in cookies.items() if name in reported}
        return named | session_cookies(self.settings, cookies)

    def create_test_session(self) -> None:
        """Create a test session on the running release, which the new release must later read."""
        facts, seconds = self.run.facts(self.member), self.settings.session_gate_timeout
        if not facts.active or not may_have_session(self.journeys[0]):
            return
        port = facts.port or self.settings.app_port
        try:
            probe = self._complete_journey(self.journeys[0], Visitor.arrive, seconds, port)
        except StepFailedError as error:
            self.said.append(f"no test session from the running release: {error}")
            return
        # Close the connection, because the server is drained next, and draining waits for open
        # connections.
        probe.client.close()
        if self.expects_session(probe):
            self._probe, self._probe_cookies = probe, session_cookies(self.settings, probe.cookies)

    def find_health_check_error(self, keeps_in_redis: bool, warms_up: bool = True) -> str | None:
        """Run the health checks; return the failed check's name and error, or None if all pass.

        The "sessions" check comes first. Its visitor logs out before the smoke check logs in,
        because an app may allow only one session per user.

        If both checks fail, the smoke check's error is returned. That error is the more serious,
        because it means that even new visitors can't use the server.
        """
        session_error = self._session_check()
        self._log_out()
        began = monotonic()
        smoke, failed = self._smoke_check()
        if smoke and warms_up and not session_error:
            self._warm_up(smoke)
        # Save the cookies first, because the logout may delete them.
        cookies = smoke.cookies if smoke and self.expects_session(smoke) else None
        forgotten = self.forget()
        if keeps_in_redis and cookies is not None:
            failed = self._redis_check(cookies, forgotten)
        record_of(self.run).note_check(self.member.name, SMOKE, began, not failed)
        return failed or session_error

    def unreadable(self, visitor: Visitor) -> str | None:
        """Return why this slot can't read a session from another release; None if it can."""
        if not self.expects_session(visitor):
            return None
        seconds = self.settings.session_gate_timeout
        self._probe, self._probe_cookies = visitor, session_cookies(self.settings, visitor.cookies)
        self.receive(visitor, seconds)
        try:
            within(seconds, self._reuse_old_session)
        except StepFailedError as error:
            # Clean up, because the failed request may have created a new session.
            self.forget()
            return str(error)
        return None

    def forget(self) -> SessionDeletionResult:
        """End all visitors' sessions, and return the keys that were deleted from Redis."""
        keys = self._session_keys | {key for each, _ in self._visitors for key in self._keys(each)}
        forgotten = forget(self.run, keys)
        self._log_out()
        # Logging out may itself create a session, for example on the app's logout page. Delete
        # these new sessions too.
        forget(self.run, self._session_keys - keys)
        self._session_keys.clear()
        return forgotten

    def _log_out(self, only: Visitor | None = None) -> None:
        """Log visitors out, so that an app with one session per user accepts the next login."""
        leaving = [each for each in self._visitors if only is None or each[0] is only]
        self._visitors = [each for each in self._visitors if only and each[0] is not only]
        for visitor, port in leaving:
            self._connect(visitor, port, self.settings.smoke_timeout)
            with closing(visitor.client):
                log_out(visitor)
            self._session_keys.update(self._keys(visitor))

    def _keys(self, visitor: Visitor) -> dict[str, str]:
        return session_keys(self.settings, visitor.cookies)

    def client(self, port: int, seconds: int) -> httpx.Client:
        transport = transport_of(self.run.host(self.member))
        return server_client(self._cluster, self.member, port, transport, seconds)

    def set_journey(self, visitor: Visitor, journey: Sequence[JourneyStep]) -> None:
        """Give a visitor a different journey, but keep its cookies and placeholder values."""
        visitor.journey = visitor.walk.journey = journey

    def visitor(self, port: int, seconds: int, journey: Sequence[JourneyStep]) -> Visitor:
        """Return a new visitor, and register it so that `forget` later logs it out."""
        visitor = Visitor(self.client(port, seconds), journey, self._secrets)
        self.set_journey(visitor, journey)
        self._visitors.append((visitor, port))
        return visitor

    def receive(self, visitor: Visitor, seconds: int) -> None:
        """Connect an existing visitor to this slot, keeping the visitor's cookies."""
        self._connect(visitor, self.port, seconds)
        self._visitors.append((visitor, self.port))

    def receive_copy(self, visitor: Visitor, seconds: int) -> Visitor:
        """Return a copy of a visitor, connected to this slot.

        The visitor may have received its cookies through nginx, which can rewrite their Path
        attribute. A rewritten Path might not match a request that goes directly to the slot. The
        cookies are therefore copied without Path, and are sent with every request.
        """
        twin = copy(visitor)
        twin.walk = copy(visitor.walk)
        twin.client = twin.walk.client = self.client(self.port, seconds)
        twin.client.cookies.update(visitor.cookies)
        self.set_journey(twin, twin.journey)
        return twin

    def _connect(self, visitor: Visitor, port: int, seconds: int) -> None:
        # Remember the current session for the clean-up, because the next request may replace it.
        self._session_keys.update(self._keys(visitor))
        visitor.client.close()
        visitor.move_to(self.client(port, seconds))
        self.set_journey(visitor, visitor.journey)

    def attempt(self, arrive: Callable[[Visitor], None], seconds: int) -> Visitor:
        """Return a new visitor who has completed the preferred journey, or else the fallback.

        There can be two journeys: the journey that was stored with the revision, and the currently
        configured journey. `Journeys.of` decides which is preferred. If neither journey passes,
        raises the StepFailedError of the preferred journey.
        """
        first, *others = self.journeys
        try:
            return self._complete_journey(first, arrive, seconds, self.port)
        except StepFailedError as error:
            # A 5xx or a missing response is the release's fault. Any other failure may mean that
            # the journey doesn't fit this release, so try the fallback journey.
            if error.is_retryable or not others:
                raise
            try:
                visitor = self._complete_journey(others[0], arrive, seconds, self.port)
            except StepFailedError as fallback_error:
                error.is_retryable = fallback_error.is_retryable
                raise error from None
            passed, failed = "the configured journey", "its stored journey"
            if first == self.settings.journey:
                passed, failed = "its stored journey", "the configured journey"
            line = f"{self.revision or 'the release'} passes {passed}, but not {failed}: {error}"
            journeys_of(self.run).say_once(self.member, line)
            return visitor

    def _complete_journey(
        self,
        journey: Sequence[JourneyStep],
        arrive: Callable[[Visitor], None],
        seconds: int,
        port: int,
    ) -> Visitor:
        visitor, user = self.visitor(port, seconds, journey), shared_user_of(self.run)
        user.logins += 1
        try:
            within(seconds, partial(arrive, visitor))
        except StepFailedError as error:
            self._log_out(visitor)
            # The app may have refused the login because another test visitor is still logged in.
            # Log out such visitors, and retry.
            may_be_refused = not error.is_retryable and error.status != httpx.codes.NOT_FOUND
            if may_be_refused and visitor.walk.login_url and user.free_sessions():
                return self._complete_journey(journey, arrive, seconds, port)
            raise
        finally:
            self.run.test_sessions.update(self._keys(visitor))
        return visitor

    def _session_check(self) -> str | None:
        if self._probe is None:
            return None
        seconds, probe = self.settings.session_gate_timeout, self._probe
        # Reconnect the visitor, because the new release may listen on another port.
        self.receive(probe, seconds)
        began = monotonic()
        check = f"{SESSIONS}: {OLD_SESSION}"
        tried = keep_trying(
            check,
            seconds,
            "session_gate_timeout",
            self._reuse_old_session,
            before_retry=self._clear_caches,
        )
        record_of(self.run).note_check(self.member.name, SESSIONS, began, not tried.failed)
        self.said += tried.said
        return tried.failed

    def _clear_caches(self) -> None:
        """Clear the app's caches in Redis if a rollback is in progress.

        The newer release may still be running and writing cache entries. The older release may fail
        a health check because it can't deserialize these entries.
        """
        if self.run.command.rolls_back or self.run.failure:
            self.said += [line for line in clear_caches(self.run) if line not in self.said]

    def _reuse_old_session(self) -> None:
        """Repeat the visitor's last request; raises StepFailedError if the old session is lost.

        If the journey only requests the start page, that request succeeds even after the session is
        lost. The only sign of the loss is then a changed session cookie.
        """
        assert self._probe is not None
        self._probe.look()
        cookies = session_cookies(self.settings, self._probe.cookies)
        step = self._probe.journey[-1]
        if isinstance(step, StartPageStep) and cookies != self._probe_cookies:
            raise StepFailedError(1, step, "the same session", "a new one", is_retryable=False)

    def _smoke_check(self) -> tuple[Visitor | None, str | None]:
        visitor, tried = self.new_session()
        self.said += tried.said
        self.has_timed_out = tried.has_timed_out
        if visitor:
            self.said += filter(None, [visitor.walk.doubt])
            return visitor, None
        if isinstance(tried.error, HttpsRequiredError):
            return None, f"{tried.failed}. {https_advice(self.settings)}"
        refused = refused_sessions(self.run, monotonic() - self._since)
        failed = f"{tried.failed}; {refused}" if refused else tried.failed
        if REFUSED_USER in str(failed) and not refused:
            is_new = not any(self.run.facts(server).healthy for server in self.run.cluster.app)
            failed = f"{failed}. {CHECK_THE_USER}{f'. {NO_USER_YET}' if is_new else ''}"
        may_have_wrong_journey = journeys_of(self.run).may_have_wrong_journey(
            self.member, self.revision
        )
        if self.run.command.rolls_back and may_have_wrong_journey:
            return None, f"{failed}. {OTHER_JOURNEY}"
        return None, failed

    def new_session(self) -> tuple[Visitor | None, RetryResult]:
        """Run the journey with retries, using a new visitor for each attempt."""
        seconds, passed = self.settings.smoke_timeout, list[Visitor]()
        # Load the stored journey first, so that loading doesn't count against the attempts'
        # timeout.
        journeys_of(self.run).read(self.member, self.revision)

        def arrive() -> None:
            passed.append(self.attempt(Visitor.arrive_and_reject_error_pages, seconds))

        # The readiness_path setting may name an ordinary page instead of Actuator's readiness
        # probe. An ordinary page responds before the app's start-up tasks have finished. The app
        # may then still be starting at this point, so retry after any kind of error.
        page = self.settings.readiness_path
        may_be_starting = bool(page) and not re.search("/health|/readyz", page)
        tried = keep_trying(
            SMOKE, seconds, "smoke_timeout", arrive, may_be_starting, self._clear_caches
        )
        return passed[0] if passed else None, tried

    def find_journey_error(self) -> str | None:
        """Run the journey with retries; return the error, or None on success."""
        try:
            return self.new_session()[1].failed
        finally:
            self.forget()

    def find_journey_error_once(self) -> str | None:
        """Run the journey without retries; return the error, or None on success."""
        try:
            self.attempt(Visitor.arrive_and_reject_error_pages, self.settings.smoke_timeout)
        except StepFailedError as error:
            return str(error)
        finally:
            self.forget()
        return None

    def answer(self, path: str) -> ProbeResponse:
        """Request `path` without a session; return the status (0 if no response) and Location."""
        client = self.visitor(self.port, self.settings.smoke_timeout, self.settings.journey).client
        try:
            # The path comes from the access log. Set it as the raw path, so that httpx can't
            # interpret it as the URL of another host.
            with client.stream(
                "GET", client.base_url.copy_with(raw_path=path.encode())
            ) as response:
                return ProbeResponse(response.status_code, response.headers.get("Location", ""))
        except httpx.InvalidURL:
            return ProbeResponse(httpx.codes.BAD_REQUEST)
        except httpx.HTTPError:
            return ProbeResponse(0)
        finally:
            self.forget()

    def _redis_check(
        self, cookies: Mapping[str, str], forgotten: SessionDeletionResult
    ) -> str | None:
        if forgotten.trouble:
            return f"{SMOKE}: {forgotten.trouble}"
        if forgotten.keys.intersection(session_keys(self.settings, cookies)):
            return None
        names = ", ".join(sorted(cookies)) or "none"
        jar = self.run.decision.artifact
        missing = missing_session_starters(jar) if jar else ()
        advice = (
            f"Add {' and '.join(missing)} to the app's build."
            if missing
            else "Check that the JAR has Spring Session's Redis starter, that its code sets no "
            "other namespace or Redis, and that the journey creates a session."
        )
        return (
            f"{SMOKE}: the test visitor has no session in the kit's Redis under "
            f"{self.settings.session_namespace}:sessions: (its cookies: {names}). {advice}"
        )

    def _warm_up(self, visitor: Visitor) -> None:
        seconds = list[float]()
        try:
            while len(seconds) < MAX_WARM_UP_REQUESTS and not is_warm(seconds):
                began = monotonic()
                within(self.settings.smoke_timeout, visitor.look)
                seconds.append(monotonic() - began)
        except StepFailedError as error:
            self.said.append(f"failed while warming up: {error}")
