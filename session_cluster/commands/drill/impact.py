"""Counts the failed requests and lost sessions of test visitors while a drill causes failures.

Each visitor completes the journey (a script of requests), then keeps repeating its last step.
"""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from itertools import cycle, islice
from time import monotonic

from gevent import killall, sleep, spawn
from gevent.event import Event

from roles.engine.errors import RefusedError
from roles.engine.member import url_address
from roles.engine.ssh.route import read_route
from roles.engine.steps.joining import join_within
from session_cluster.shared.cluster.journey import StartPageStep
from session_cluster.shared.cluster.secrets import journey_secrets
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.clients import AS_TEST, lb_client
from session_cluster.shared.visits.https_only import https_advice
from session_cluster.shared.visits.in_redis import forget
from session_cluster.shared.visits.orders import log_out
from session_cluster.shared.visits.sessions import session_cookies, session_keys
from session_cluster.shared.visits.visitor import Visitor
from session_cluster.shared.visits.walk import (
    ConnectionClosedError,
    HttpsRequiredError,
    StepFailedError,
)

VISITORS = 10
# To check a session on every app server, a visitor sends ROUNDS times as many requests as there are
# servers. One request per server could miss a server, because other visitors' requests also advance
# nginx's round robin.
ROUNDS = 3
PAUSE_SECONDS, RESPONSE_SECONDS = 0.2, 15


@dataclass
class VisitorImpact:
    """What the test visitors experienced during one failure, summed over all visitors.

    `longest_wait_seconds` is the longest time that any visitor waited for a page, including
    retries.
    """

    requests: int = 0
    failed: int = 0
    sessions_lost: int = 0
    longest_wait_seconds: float = 0
    recovered: bool = True


def _new_visitors(run: Run) -> list[Visitor]:
    settings, lbs = run.reports.settings, run.cluster.lb
    trusted = b"".join(run.facts(lb).certificate or b"" for lb in lbs) or None
    lb_addresses = (read_route(lb.name, run.host(lb).data.dict()).address for lb in lbs)
    addresses = [settings.virtual_ip] if settings.virtual_ip else list(lb_addresses)
    secrets = journey_secrets(settings.journey)
    clients = (
        lb_client(settings, url_address(address), None, RESPONSE_SECONDS, trusted)
        for address in islice(cycle(addresses), VISITORS)
    )
    return [Visitor(client, settings.public_journey, secrets) for client in clients]


@contextmanager
def visitors_with_sessions(run: Run) -> Iterator[list[Visitor]]:
    """Provide visitors who have completed the journey; raises RefusedError if they can't."""
    visitors = _new_visitors(run)
    try:
        yield admitted(visitors, len(run.cluster.app))
    except StepFailedError as error:
        advice = f" {https_advice(run.settings)}." if isinstance(error, HttpsRequiredError) else ""
        message = f"A visitor from this machine can't use the site: {error}.{advice}"
        raise RefusedError(message) from None
    finally:
        settings = run.settings
        keys = [key for each in visitors for key in session_keys(settings, each.cookies)]
        for visitor in visitors:
            log_out(visitor)
            visitor.client.close()
        forget(run, keys)


def admitted(visitors: list[Visitor], servers: int) -> list[Visitor]:
    """Run the journey for each visitor, and return the visitors who still have a session.

    If the journey has a login, all visitors log in as the same test user. Some apps limit the
    sessions per user, by refusing new logins or by ending older sessions. A visitor who is refused
    or logged out in this way is left out of the result. Any other failure of the journey raises
    StepFailedError.
    """
    arrived: list[Visitor] = []
    for visitor in visitors:
        visitor.client.headers.update(AS_TEST)
        try:
            visitor.arrive()
        except StepFailedError as error:
            if error.is_retryable or not arrived or not visitor.walk.login_url:
                raise
            # The app seems to refuse more logins. Stop, because further attempts might lock the
            # test user's account.
            break
        arrived.append(visitor)
    *earlier, last = arrived
    last.look()
    with_session = [last]
    for visitor in earlier:
        with suppress(StepFailedError):
            # Check whether a later visitor's login has ended this session. The session may be
            # marked as ended only on the server that handled the login. So send enough requests to
            # reach every server.
            for _ in range(ROUNDS * servers if visitor.walk.login_url else 1):
                visitor.look()
            with_session.append(visitor)
    return with_session


@contextmanager
def watching(settings: Settings, visitors: list[Visitor]) -> Iterator[VisitorImpact]:
    """Make the visitors reload their last page during the block, then wait for them to recover."""
    impact, is_over = VisitorImpact(), Event()
    jobs = [spawn(_keep_reloading, settings, each, impact, is_over) for each in visitors]
    try:
        yield impact
    finally:
        is_over.set()
        impact.recovered = join_within(jobs, settings.readiness_timeout)
        killall(jobs)


def _reload_page(visitor: Visitor) -> None:
    """Repeat the last request, and retry once if the connection was closed, as a browser does."""
    try:
        visitor.look()
    except ConnectionClosedError:
        visitor.look()


def has_kept_session(settings: Settings, visitor: Visitor, session: Mapping[str, str]) -> bool:
    """Reload the page, and return whether the session with these cookies has served it.

    Raises StepFailedError if a retry may still find the session.
    """
    try:
        _reload_page(visitor)
    except StepFailedError as error:
        if error.is_retryable:
            raise
        return False
    # The default journey only requests the start page, which loads even after the session is lost.
    # With that journey, only a new session cookie reveals the loss.
    is_new = session != session_cookies(settings, visitor.cookies)
    return not (is_new and isinstance(settings.journey[-1], StartPageStep))


def _keep_reloading(
    settings: Settings, visitor: Visitor, impact: VisitorImpact, is_over: Event
) -> None:
    session, waiting_since = session_cookies(settings, visitor.cookies), None
    while True:
        is_last, waiting_since = is_over.is_set(), waiting_since or monotonic()
        impact.requests += 1
        try:
            has_failed, is_lost = False, not has_kept_session(settings, visitor, session)
        except StepFailedError:
            has_failed, is_lost = True, False
        if has_failed:
            impact.failed += 1
        if is_lost:
            impact.sessions_lost += 1
        waited = round(monotonic() - waiting_since, 1)
        impact.longest_wait_seconds = max(impact.longest_wait_seconds, waited)
        if is_lost or (is_last and not has_failed):
            return
        waiting_since = waiting_since if has_failed else None
        sleep(PAUSE_SECONDS)
