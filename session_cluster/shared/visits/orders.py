"""Tells the library (the kit's Java code inside the app) to keep, move or end a test session.

Such an instruction is called an order, and is sent as a header on an OPTIONS request (see
library/README.md). The request is harmless to an app without the library. Call these functions
before closing the test visitor's HTTP client.
"""

from collections.abc import Iterator
from contextlib import contextmanager, suppress

import httpx
from gevent import Timeout

from roles.agent.machine.network import TEST_HEADER
from session_cluster.shared.visits.logins import logout_link, logout_path
from session_cluster.shared.visits.pages import hidden_fields
from session_cluster.shared.visits.visitor import Visitor, rebuild_cookie_header
from session_cluster.shared.visits.walk import CSRF_FIELD

SECONDS = 10
# How often to try sending an order. A restart or reload may just have closed the idle connection.
ATTEMPTS = 3
# The library responds with this prefix and the JVM's ID when an "end" order reaches the wrong JVM.
# The right JVM is the one that handled the login. Only that JVM can remove the login from Spring
# Security's in-memory SessionRegistry. Until then, the login counts towards the user's session
# limit.
NOT_LISTED = "end unlisted "
# The retry limit for the "end" order: `log_out` gives up after this many NOT_LISTED responses from
# the same JVM. The retries rely on nginx's round robin to reach the JVM with the registry entry.
# Other visitors' requests also advance the round robin, so the retries may reach the same wrong JVM
# several times.
MOST_ANSWERS_PER_JVM = 10


def keep_session(visitor: Visitor) -> bool:
    """Tell the library to preserve a test session; return whether the library acknowledged.

    The session then survives like a real session when the JVM is restarted or replaced, or when the
    sessions move into Redis.
    """
    return _is_acknowledged(visitor, "keep")


def move_session_first(visitor: Visitor) -> bool:
    """Like `keep_session`, but also mark the test session for a trial move into Redis.

    When a site switches from in-memory sessions to Redis, the library moves the marked session
    first. The kit then checks that this session still works, before the real sessions move.
    """
    return _is_acknowledged(visitor, "move-first")


def log_out(visitor: Visitor) -> None:
    """End the visitor's session, because an app may allow only one session per user."""
    with _best_effort():
        if not _may_have_session(visitor):
            return
        answer = _order(visitor, "end")
        if not (login := visitor.walk.login_url):
            return
        if not answer:
            _use_logout_of_app(visitor, login)
        answers = [answer]
        while answer.startswith(NOT_LISTED) and answers.count(answer) < MOST_ANSWERS_PER_JVM:
            answers.append(answer := _order(visitor, "end"))


def _is_acknowledged(visitor: Visitor, order: str) -> bool:
    with _best_effort():
        return _may_have_session(visitor) and _order(visitor, order) == order
    return False


@contextmanager
def _best_effort() -> Iterator[None]:
    """Suppress all errors in the block, and limit its duration.

    Orders are also sent to clean up after a failure. A failed or slow order must not hide or delay
    the report of the original failure.
    """
    with suppress(Exception), Timeout(SECONDS, TimeoutError()):
        yield


def _may_have_session(visitor: Visitor) -> bool:
    return bool(visitor.cookies) or visitor.walk.has_token


def _order(visitor: Visitor, order: str) -> str:
    """Send an order, and return the library's acknowledgement; "" if there is none."""
    for _ in range(ATTEMPTS):
        with suppress(httpx.ReadError, httpx.RemoteProtocolError):
            response = _send(visitor, visitor.walk.extra_request("OPTIONS"), order)
            if response.status_code != httpx.codes.BAD_GATEWAY:
                return str(response.headers.get(TEST_HEADER, ""))
    return ""


def _use_logout_of_app(visitor: Visitor, login: httpx.URL) -> None:
    """Log out through the last page's form or link, or else Spring Security's default paths."""
    page = visitor.walk.last_html
    if page and (path := logout_path(page)) and _post(visitor, path, hidden_fields(page, path)):
        return
    link = logout_link(page) if page else ""
    # Guess the app's context path from the cookies, because a session cookie's path is usually the
    # context path.
    defaults = [f"{cookie.path.rstrip('/')}/logout" for cookie in visitor.client.cookies.jar]
    for path in dict.fromkeys(filter(None, [link, *defaults, login.join("logout").path])):
        response = _send(visitor, visitor.walk.extra_request("GET", path))
        if confirmation := logout_path(response):
            is_logged_out = _post(visitor, confirmation, hidden_fields(response, confirmation))
        elif response.status_code == httpx.codes.OK or response.is_error:
            # Status 200 doesn't confirm a logout: a single-page app returns its start page for
            # every GET. So send a POST as well.
            is_logged_out = _post(visitor, path, _csrf_field(visitor, login))
        else:
            is_logged_out = True
        if is_logged_out:
            return


def _csrf_field(visitor: Visitor, login: httpx.URL) -> dict[str, str]:
    """Fetch the current CSRF token as a form field. The token from before the login is invalid."""
    page = _send(visitor, visitor.walk.extra_request("GET", login.path))
    for each in filter(None, (page, visitor.walk.last_html)):
        if token := hidden_fields(each, "").get(CSRF_FIELD):
            return {CSRF_FIELD: token}
    return {}


def _post(visitor: Visitor, path: str, fields: dict[str, str]) -> bool:
    return not _send(visitor, visitor.walk.extra_request("POST", path, fields)).is_error


def _send(visitor: Visitor, request: httpx.Request, mark: str = "1") -> httpx.Response:
    """Send a request without following redirects.

    A logout usually redirects to the login page, which could create a new session.
    """
    request.headers[TEST_HEADER] = mark
    request.extensions["timeout"] = httpx.Timeout(SECONDS).as_dict()
    rebuild_cookie_header(visitor.client, request)
    return visitor.client.send(request, follow_redirects=False)
