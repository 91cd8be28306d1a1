"""Orders about a test visitor's own session, which the kit's library answers (library/README.md).

An app without the library gets a harmless OPTIONS request. The visitor's client must be open.
"""

from collections.abc import Iterator
from contextlib import contextmanager, suppress

import httpx
from gevent import Timeout

from roles.agent.machine.network import TEST_HEADER
from session_cluster.shared.visits.logins import logout_link, logout_path
from session_cluster.shared.visits.pages import hidden_fields
from session_cluster.shared.visits.visitor import Visitor, keep_cookies
from session_cluster.shared.visits.walk import CSRF_FIELD

SECONDS = 10
# An order often follows a restart or a reload, which closes idle connections.
ATTEMPTS = 3
# The session has ended, but Spring Security's registry in another JVM may still list it.
# A name for the answering JVM follows.
NOT_LISTED = "end unlisted "
# The order is repeated until round robin reaches that JVM. Other visitors' requests take turns too.
MOST_ANSWERS_PER_JVM = 10


def keep_session(visitor: Visitor) -> bool:
    """Let a test session travel like a real one; return whether the library has agreed."""
    return _is_acknowledged(visitor, "keep")


def move_session_first(visitor: Visitor) -> bool:
    """Like `keep_session`, but a swap saves the session in Redis before the cutover."""
    return _is_acknowledged(visitor, "move-first")


def log_out(visitor: Visitor) -> None:
    """End the visitor's session, because an app may allow its user only one."""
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
    """Orders also clean up after a failure, whose error they must neither replace nor delay."""
    with suppress(Exception), Timeout(SECONDS, TimeoutError()):
        yield


def _may_have_session(visitor: Visitor) -> bool:
    return bool(visitor.cookies) or visitor.walk.has_token


def _order(visitor: Visitor, order: str) -> str:
    """Return the library's acknowledgement, or ""."""
    for _ in range(ATTEMPTS):
        with suppress(httpx.ReadError, httpx.RemoteProtocolError):
            response = _send(visitor, visitor.walk.extra_request("OPTIONS"), order)
            if response.status_code != httpx.codes.BAD_GATEWAY:
                return str(response.headers.get(TEST_HEADER, ""))
    return ""


def _use_logout_of_app(visitor: Visitor, login: httpx.URL) -> None:
    """Try the last page's logout, and then the paths where Spring Security has one by default."""
    page = visitor.walk.last_html
    if page and (path := logout_path(page)) and _post(visitor, path, hidden_fields(page, path)):
        return
    link = logout_link(page) if page else ""
    # A session cookie's path is the app's context path.
    defaults = [f"{cookie.path.rstrip('/')}/logout" for cookie in visitor.client.cookies.jar]
    for path in dict.fromkeys(filter(None, [link, *defaults, login.join("logout").path])):
        response = _send(visitor, visitor.walk.extra_request("GET", path))
        if confirmation := logout_path(response):
            has_worked = _post(visitor, confirmation, hidden_fields(response, confirmation))
        elif response.status_code == httpx.codes.OK or response.is_error:
            # A single-page app answers every GET with its start page.
            has_worked = _post(visitor, path, _csrf_field(visitor, login))
        else:
            has_worked = True
        if has_worked:
            return


def _csrf_field(visitor: Visitor, login: httpx.URL) -> dict[str, str]:
    """Return the current CSRF token: a login replaces the one that it was sent with."""
    page = _send(visitor, visitor.walk.extra_request("GET", login.path))
    for each in filter(None, (page, visitor.walk.last_html)):
        if token := hidden_fields(each, "").get(CSRF_FIELD):
            return {CSRF_FIELD: token}
    return {}


def _post(visitor: Visitor, path: str, fields: dict[str, str]) -> bool:
    return not _send(visitor, visitor.walk.extra_request("POST", path, fields)).is_error


def _send(visitor: Visitor, request: httpx.Request, mark: str = "1") -> httpx.Response:
    """Send a request without following redirects, because a login page would begin a session."""
    request.headers[TEST_HEADER] = mark
    request.extensions["timeout"] = httpx.Timeout(SECONDS).as_dict()
    keep_cookies(visitor.client, request)
    return visitor.client.send(request, follow_redirects=False)
