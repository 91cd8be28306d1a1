"""Two releases of an app on loopback, with the checks of a rollout between them."""

from dataclasses import replace
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

from pyinfra.api.host import Host

from roles.agent.machine.network import TEST_HEADER
from roles.agent.queries.read_journey import StoredJourney
from roles.profile import Profile
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.model import BrokenCopyError, Goal, Plan, Slot, Step
from session_cluster.rollout.plan.model import Site as Servers
from session_cluster.shared.cluster.journey import read_journey
from session_cluster.shared.cluster.stored_journey import stored_text
from session_cluster.shared.visits import visits
from session_cluster.shared.visits.in_redis import SessionDeletionResult
from tests.unit.doubles.answering_hosts import AnsweringHosts, command_for
from tests.unit.doubles.mocked_rollout import checks_for, rollout_for
from tests.unit.doubles.replies import printed

CART = [{"get": "/"}, {"get": "/offers"}, {"get": "/cart", "shows": "mine"}]
BASKET = [{"get": "/"}, {"get": "/basket", "shows": "mine"}]


class Pages(BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.marks.add(self.headers[TEST_HEADER])
        has_session = self.headers["Cookie"] == f"JSESSIONID={self.server.session}"
        statuses = self.server.pages.get(self.path, [404])
        self.send_response(statuses.pop(0) if len(statuses) > 1 else statuses[0])
        if not has_session:
            self.send_header("Set-Cookie", f"JSESSIONID={self.server.session}")
        self.end_headers()
        self.wfile.write(b"mine" if has_session else b"empty")

    def do_OPTIONS(self):
        self.server.orders.append(self.headers[TEST_HEADER])
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


class Release(ThreadingHTTPServer):
    """`pages` has the statuses of each path; the last one stays."""

    def __init__(self, page):
        super().__init__(("127.0.0.1", 0), Pages)
        self.pages = {"/": [200], "/offers": [200], page: [200]}
        self.session, self.marks, self.orders = "first", set(), []
        Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()


class TwoReleases:
    """The old release has a cart, and the new one a basket."""

    def __init__(self, patch):
        self.hosts, self.said = AnsweringHosts(patch), []
        self.old_app, self.new_app = Release("/cart"), Release("/basket")
        self.old = Slot(
            "app1", "blue", state="active", revision="0ld.1", profile=Profile.STICKY, answers=True
        )
        self.old = replace(self.old, port=self.old_app.server_port)
        self.new = Slot(
            "app1",
            "green",
            state="active",
            revision="",
            profile=Profile.STICKY,
            port=self.new_app.server_port,
        )
        patch.setattr(visits, "transport_of", lambda host: self.hosts.transport)
        patch.setattr(visits, "forget", lambda run, keys: SessionDeletionResult(frozenset()))
        patch.setattr(visits, "clear_caches", lambda run: [])
        for name in ("log", "log_styled"):
            patch.setattr(Host, name, lambda host, line, **_: self.said.append(line))

    def tester(self, own, today=BASKET, work="deploy"):
        stored = stored_text(read_journey(own)).strip() if own else ""
        self.hosts.answers["read_journey"] = printed(StoredJourney(stored))
        self.run = self.hosts.run(journey=today, smoke_timeout=1, session_gate_timeout=1)
        self.run.command = command_for(work)
        self.checks = checks_for(self.run)
        return self.checks.tester

    def hand_over(self, own, today=BASKET):
        """Return why the test session fails on the new release, or None."""

        def assert_no_connection_is_open():
            assert all(each.closed for each in self.hosts.transport.channels)

        self.tester(own, today)
        try:
            return self.checks.try_handover(self.old, self.new, assert_no_connection_is_open)
        except BrokenCopyError as error:
            return str(error)
        finally:
            assert_no_connection_is_open()

    def recheck(self, own, migrated, migrates="compatible"):
        """Return the problems after a migration that changes the old release's pages."""
        self.tester(own)
        goal = Goal("run", (8080,), migrates=migrates)
        rollout = rollout_for(goal, lambda: Servers((), (), 0), self.checks)
        rollout.progress = self.checks.progress
        start, recheck = Step(Action.START, (self.new,)), Step(Action.RECHECK, (self.old,))
        rollout.current.plan = Plan([start, recheck])
        rollout.check_policy.prepare_restart(start)
        self.old_app.pages |= migrated
        return rollout.runner.take(recheck)
