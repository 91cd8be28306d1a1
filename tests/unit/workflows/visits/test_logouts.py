"""Test visitors log out of apps that lack the kit's library, and share a user in a drill."""

from contextlib import suppress
from itertools import cycle

import httpx
import pytest

from roles.agent.machine.network import TEST_HEADER
from session_cluster.commands.drill.impact import admitted
from session_cluster.shared.visits.orders import MOST_ANSWERS_PER_JVM, keep_session, log_out
from session_cluster.shared.visits.walk import StepFailedError
from tests.unit.doubles.fake_site import page, visitor

JOURNEY = [{"post": "/app/login", "login": ["ada", "secret"]}, {"get": "/app/", "shows": "Hello"}]
COOKIE = {"Set-Cookie": "JSESSIONID=1; Path=/app"}


def form(action):
    return f'<form method=post action="{action}"><input type=hidden name=_csrf value=new></form>'


def sent_by_logout(steps, answer):
    guest, requests = visitor(steps, answer)
    with suppress(StepFailedError):
        guest.arrive()
    requests.clear()
    log_out(guest)
    return requests


@pytest.mark.parametrize(
    ("home", "pages", "logout"),
    [
        (form("users/7/logout") + form("sign-out"), {}, "POST /app/sign-out _csrf=new"),
        ('<a href="logoff.do?t=1">Leave</a>', {}, "GET /app/logoff.do?t=1 "),
        ('<a href="//other.example/signout">Leave</a>', {}, "GET /app/logout "),
        ("", {"/app/logout": form("logout")}, "POST /app/logout _csrf=new"),
        ("", {"/app/login": form("login")}, "POST /app/logout _csrf=new"),
    ],
)
def test_app_without_the_library_gets_its_own_logout(home, pages, logout):
    def line(request):
        return f"{request.method} {request.url.raw_path.decode()} {request.content.decode()}"

    def answer(request):
        if line(request) == logout:
            return httpx.Response(302, headers={"Location": "/app/login"})
        if line(request).startswith("POST /app/login"):
            return page("", **COOKIE)
        text = {"/app/": f"Hello {home}", **pages}.get(request.url.path)
        return page(text) if text else httpx.Response(404)

    requests = sent_by_logout(JOURNEY, answer)
    assert line(requests[-1]) == logout
    assert {(each.url.host, each.headers["Cookie"]) for each in requests} == {
        ("shop.example", "JSESSIONID=1")
    }


@pytest.mark.parametrize(
    ("steps", "headers", "orders"),
    [
        (JOURNEY, {}, 0),
        (JOURNEY[1:], COOKIE, 1),
        (JOURNEY, COOKIE | {TEST_HEADER: "end"}, 1),
        (JOURNEY, COOKIE | {TEST_HEADER: "end unlisted a"}, MOST_ANSWERS_PER_JVM),
    ],
)
def test_no_more_is_sent_than_needed(steps, headers, orders):
    requests = sent_by_logout(steps, lambda request: page("Hello", **headers))
    assert [each.method for each in requests] == ["OPTIONS"] * orders


def test_order_after_half_a_journey_has_the_token():
    steps = [
        {"get": "/begin", "takes": {"token": "token=(.+)"}},
        {"get": "/orders", "takes": {"order": "order=(.+)"}},
        {"get": "/orders/{order}", "headers": {"X-Auth-Token": "{token}"}},
    ]
    (request,) = sent_by_logout(steps, lambda request: page("token=7"))
    assert (request.url.path, request.headers["X-Auth-Token"]) == ("/orders", "7")


def test_order_is_repeated_after_a_bad_gateway():
    kept = httpx.Response(204, headers={TEST_HEADER: "keep"})
    responses = iter([page("Hello", **COOKIE), httpx.Response(502), kept])
    guest, _ = visitor(JOURNEY[1:], lambda request: next(responses))
    guest.arrive()
    assert keep_session(guest)


def test_orders_never_raise():
    guest, _ = visitor(JOURNEY, lambda request: page("Hello", **COOKIE))
    guest.arrive()
    guest.client.close()
    log_out(guest)
    assert not keep_session(guest)


@pytest.mark.parametrize("refuses", [True, False])
def test_drill_keeps_only_visitors_whom_every_server_accepts(refuses):
    """Each of three servers behind round robin allows one login, and knows only its own."""
    servers = cycle([[], [], []])

    def app_for(name):
        def answer(request):
            logins = next(servers)
            if request.method == "POST":
                if refuses and logins:
                    return httpx.Response(401)
                logins.append(name)
            return page("nobody" if name in logins[:-1] else "Hello")

        return answer

    guests = [visitor(JOURNEY, app_for(name))[0] for name in range(10)]
    staying = sorted(map(guests.index, admitted(guests, servers=3)))
    assert staying == ([0, 1, 2] if refuses else [7, 8, 9])
