"""Only a login from the old JVM that the new JVM accepts, and needs, frees the old JVM."""

from contextlib import ExitStack
from dataclasses import replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

import pytest

from session_cluster.rollout.checks import NO_LOGIN
from session_cluster.rollout.plan.model import Sessions

LOGIN = {"post": "/login", "form": {"user": "ann"}}
PRIVATE, PUBLIC = {"get": "/me", "shows": "ann"}, {"get": "/", "shows": "ann"}


class Pages(BaseHTTPRequestHandler):
    """The start page names the user to everybody, and /me only after the login."""

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"] or 0))
        self.send_response(200)
        self.send_header("Set-Cookie", self.server.cookie)
        self.end_headers()

    def do_GET(self):
        is_allowed = self.path == "/" or self.headers["Cookie"] == self.server.cookie
        self.send_response(200 if is_allowed else 401)
        self.end_headers()
        self.wfile.write(b"ann")

    def log_message(self, *_):
        pass


@pytest.fixture
def try_login(site):
    def running(slot, cookie):
        app = stack.enter_context(ThreadingHTTPServer(("127.0.0.1", 0), Pages))
        app.cookie = cookie
        Thread(target=app.serve_forever, args=(0.01,), daemon=True).start()
        stack.callback(app.shutdown)
        return replace(slot, port=app.server_port)

    def try_login(last_step, old_cookie, new_cookie, are_outside=False):
        site.tester(None, [LOGIN, last_step])
        old = replace(running(site.old, old_cookie), sessions=Sessions(are_outside=are_outside))
        return site.checks.try_login(old, running(site.new, new_cookie))

    with ExitStack() as stack:
        yield try_login


def test_login_that_both_jvms_accept_is_a_proof(try_login):
    assert try_login(PRIVATE, "token=1", "token=1") is None


@pytest.mark.parametrize("last_step", [PUBLIC, {"get": "/me"}, {"get": "/me", "shows": "bob"}])
def test_journey_that_shows_no_login_proves_nothing(try_login, last_step):
    problem = try_login(last_step, "token=1", "token=1")
    assert (problem.reason, problem.is_refusal, problem.ends_logins) == (NO_LOGIN, True, False)


@pytest.mark.parametrize(
    ("name", "are_outside", "ends_logins"),
    [("token", False, True), ("SESSION", True, True), ("JSESSIONID", False, False)],
)
def test_login_that_only_the_old_jvm_accepts(try_login, name, are_outside, ends_logins):
    problem = try_login(PRIVATE, f"{name}=1", f"{name}=2", are_outside)
    assert "found status 401" in problem.reason
    assert problem.is_refusal and problem.ends_logins is ends_logins
