"""Sends test visitors to one destination, such as a slot, and ends their sessions afterwards."""

import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, closing, contextmanager
from copy import copy
from dataclasses import replace
from functools import partial
from time import monotonic

import httpx

from roles.agent.access_log.requests import CUT_OFF
from roles.agent.machine.network import NO_RESPONSE, PROBE, TEST_HEADER, ProbeResponse
from roles.engine.member import Member
from roles.engine.pyinfra_internals import transport_of
from session_cluster.shared.cluster.journey import JourneyStep
from session_cluster.shared.cluster.secrets import journey_secrets
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.clients import server_client
from session_cluster.shared.visits.in_redis import SessionDeletionResult, clear_caches, forget
from session_cluster.shared.visits.orders import log_out
from session_cluster.shared.visits.retrying import Verdict, error_of, keep_trying, within
from session_cluster.shared.visits.sessions import session_cookies, session_keys
from session_cluster.shared.visits.visitor import Visitor
from session_cluster.shared.visits.walk import StepFailedError

# The name of the check in which a new visitor completes the journey.
SMOKE = "smoke"
# How much of a body `Visits.answer` reads at most, because a download or a stream may be endless.
MOST_BODY_BYTES, MOST_BODY_SECONDS = 2 * 2**20, 3


class Visits(AbstractContextManager["Visits"]):
    """Runs the test visitors of one slot, and collects their messages for the user in `said`.

    A `with` block ends the visitors' sessions when it is left.

    Set `is_plain` to test an app that the kit didn't start. The visitors then use the site's
    http:// URL, even if the site has HTTPS. Such an app may ignore X-Forwarded-Proto and redirect
    from https:// to http://. A visitor would mistake that for a redirect to another site.

    `revision` is used to look up the stored journey. The default is the revision that the server
    should run after this command.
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
        self._secrets = journey_secrets(self.settings.journey)
        # Each visitor who may have to log out, with the port to send the logout to.
        self._visitors: list[tuple[Visitor, int]] = []
        self._session_keys = set[str]()

    def __exit__(self, *_: object) -> None:
        self.forget()

    @property
    def journeys(self) -> list[list[JourneyStep]]:
        return self.run.journeys.of(self.member, self.revision)

    def session_cookies(self, cookies: Mapping[str, str]) -> dict[str, str]:
        """Return the entries of `cookies` that are session cookies.

        A session cookie has a default name, a configured name, or a name that a JVM has reported.
        """
        reported = self.run.reported_cookie_names()
        named = {name: value for name, value in cookies.items() if name in reported}
        return named | session_cookies(self.settings, cookies)

    def forget(self) -> SessionDeletionResult:
        """End all visitors' sessions, and return the keys that were deleted from Redis."""
        keys = self._session_keys | {key for each, _ in self._visitors for key in self._keys(each)}
        forgotten = forget(self.run, keys)
        self.log_out()
        # Logging out may itself create a session, for example on the app's logout page. Delete
        # these new sessions too.
        forget(self.run, self._session_keys - keys)
        self._session_keys.clear()
        return forgotten

    def log_out(self, only: Visitor | None = None) -> None:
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
        visitor.walk.missing_pages = self.run.journeys.missing_pages[
            self.member, port, self.revision
        ]
        self._visitors.append((visitor, port))
        return visitor

    @contextmanager
    def receiving(self, visitor: Visitor, seconds: int) -> Iterator[None]:
        """Connect an existing visitor to this destination for a `with` block, with its cookies.

        The connection is closed afterwards, because the kit waits for a slot's connections to close
        before it stops the slot.
        """
        self._connect(visitor, self.port, seconds)
        self._visitors.append((visitor, self.port))
        with closing(visitor.client):
            yield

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
            return self.complete_journey(first, arrive, seconds, self.port)
        except StepFailedError as error:
            # A 5xx or a missing response is the release's fault. Any other failure may mean that
            # the journey doesn't fit this release, so try the fallback journey.
            if error.is_retryable or not others:
                raise
            try:
                visitor = self.complete_journey(others[0], arrive, seconds, self.port)
            except StepFailedError as fallback_error:
                error.is_retryable = fallback_error.is_retryable
                raise error from None
            passed, failed = "the configured journey", "its stored journey"
            if first == self.settings.journey:
                passed, failed = "its stored journey", "the configured journey"
            line = f"{self.revision or 'the release'} passes {passed}, but not {failed}: {error}"
            self.run.journeys.say_once(self.member, line)
            return visitor

    def attempt_configured_journey(
        self, arrive: Callable[[Visitor], None], seconds: int
    ) -> Visitor | None:
        """Return a visitor of an older revision, if that revision passes the configured journey."""
        journeys = self.run.journeys
        if not journeys.is_today_worth_a_try(self.member, self.revision):
            return None
        try:
            return self.complete_journey(journeys.today, arrive, seconds, self.port)
        except StepFailedError:
            journeys.note_failure_of_today(self.revision)
            return None

    def complete_journey(
        self,
        journey: Sequence[JourneyStep],
        arrive: Callable[[Visitor], None],
        seconds: int,
        port: int,
    ) -> Visitor:
        """Return a new visitor who has completed `journey` on `port`; raises StepFailedError."""
        visitor, user = self.visitor(port, seconds, journey), self.run.shared_user
        user.logins += 1
        try:
            within(seconds, partial(arrive, visitor))
        except StepFailedError as error:
            self.log_out(visitor)
            # The app may have refused the login because another test visitor is still logged in.
            # Log out such visitors, and retry.
            may_be_refused = not error.is_retryable and error.status != httpx.codes.NOT_FOUND
            if may_be_refused and visitor.walk.login_url and user.free_sessions():
                return self.complete_journey(journey, arrive, seconds, port)
            raise
        finally:
            self.run.test_sessions.update(self._keys(visitor))
        return visitor

    def clear_caches_in_rollback(self) -> None:
        """Clear the app's caches in Redis if a rollback is in progress.

        The newer release may still be running and writing cache entries. The older release may fail
        a health check because it can't deserialize these entries.
        """
        if self.run.command.rolls_back or self.run.failure:
            self.said += [line for line in clear_caches(self.run) if line not in self.said]

    def new_session(self) -> tuple[Visitor | None, Verdict]:
        """Run the journey with retries, using a new visitor for each attempt."""
        seconds, passed = self.settings.smoke_timeout, list[Visitor]()
        # Load the stored journey first, so that loading doesn't count against the attempts'
        # timeout.
        self.run.journeys.read(self.member, self.revision)

        def arrive() -> None:
            passed.append(self.attempt(Visitor.arrive_and_reject_error_pages, seconds))

        # The readiness_path setting may name an ordinary page instead of Actuator's readiness
        # probe. An ordinary page responds before the app's start-up tasks have finished. The app
        # may then still be starting at this point, so retry after any kind of error.
        page = self.settings.readiness_path
        may_be_starting = bool(page) and not re.search("/health|/readyz", page)
        verdict = keep_trying(
            SMOKE, seconds, "smoke_timeout", arrive, may_be_starting, self.clear_caches_in_rollback
        )
        return passed[0] if passed else None, verdict

    def find_journey_error(self) -> str | None:
        """Run the journey with retries; return the error, or None on success."""
        with self:
            return self.new_session()[1].failed

    def failed_step(self) -> StepFailedError | None:
        """Run the journey without retries; return the error, or None on success."""
        arrive = Visitor.arrive_and_reject_error_pages
        with self:
            return error_of(self.attempt, arrive, self.settings.smoke_timeout)

    def find_journey_error_once(self) -> str | None:
        return str(error) if (error := self.failed_step()) else None

    def answer(self, path: str) -> ProbeResponse:
        """Request `path` as a crawler would, without a session."""
        with self.client(self.port, self.settings.smoke_timeout) as client:
            try:
                # The path comes from the access log. Set it as the raw path, so that httpx can't
                # interpret it as the URL of another host.
                url = client.base_url.copy_with(raw_path=path.encode())
                with client.stream("GET", url, headers={TEST_HEADER: PROBE}) as response:
                    status = CUT_OFF if _is_cut_off(response) else response.status_code
                    return ProbeResponse(status, response.headers.get("Location", ""))
            except httpx.InvalidURL:
                return ProbeResponse(httpx.codes.BAD_REQUEST)
            except httpx.HTTPError:
                return ProbeResponse(NO_RESPONSE)


def _is_cut_off(response: httpx.Response) -> bool:
    if response.headers.get("Content-Type", "").startswith("text/event-stream"):
        return False
    deadline = monotonic() + MOST_BODY_SECONDS
    try:
        for _ in response.iter_raw():
            if response.num_bytes_downloaded > MOST_BODY_BYTES or monotonic() > deadline:
                break
    except httpx.HTTPError:
        return True
    return False
