"""A run fails if the site doesn't answer at its end, through a real nginx on loopback."""

import re
from contextlib import ExitStack
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

import pytest
from pyinfra.api.state import StateStage

from roles.agent.entrance.start_pages import record_text, recorded_pages
from session_cluster.commands.deploy import network, site_check
from session_cluster.rollout.proof.start_pages import start_pages
from session_cluster.shared.catalog import COMMANDS
from session_cluster.shared.cluster.paths import Paths
from tests.unit.doubles.examples import SENDING
from tests.unit.doubles.loopback_nginx import unused_port
from tests.unit.doubles.loopback_site import edge

PASS = "location / { proxy_pass http://image-studio; }"


class StartPage(BaseHTTPRequestHandler):
    """Gives / the server's next status, and repeats the last one. Other pages don't exist."""

    def do_GET(self):
        statuses = self.server.statuses if self.path == "/" else [404]
        self.send_response(statuses.pop(0) if statuses[1:] else statuses[0])
        self.end_headers()


class Site:
    """nginx, and an app whose start page has these statuses. Without any, the app is down."""

    def __init__(self, hosts, folder, stack):
        self.hosts, self._folder, self._stack = hosts, folder, stack

    def start(self, *statuses, **nginx):
        port = unused_port()
        if statuses:
            app = self._stack.enter_context(ThreadingHTTPServer(("127.0.0.1", port), StartPage))
            app.statuses = list(statuses)
            Thread(target=app.serve_forever, args=[0.01], daemon=True).start()
            self._stack.callback(app.shutdown)
        started = edge(self._folder, real_app=f"127.0.0.1:{port}", **nginx)
        self.data = {"http_port": self._stack.enter_context(started).port}
        if "own" in nginx:
            self.data = {"nginx_site": self._folder / "own.conf"}

    def errors(self, recorded, stage=StateStage.Execute, facts=(), **data):
        """Return the errors of a run's last step; `recorded` is the start page's usual status."""
        self.run = run = self.hosts.run(journey=[], **self.data, **data)
        run.inventory.state.current_stage, run.inventory.state.check_for_changes = stage, False
        (self.lb,) = run.cluster.lb
        pages = [page._replace(status=recorded) for page in start_pages(run.settings, self.lb)]
        self.hosts.all_facts[self.lb.name] = [*SENDING, *facts, f"start_pages {record_text(pages)}"]
        return "\n".join(each.args[0] for each in site_check.finish._inner(run, self.lb))

    @property
    def last_line(self):
        return network.site_report(self.run, self.lb, "127.0.0.1")[1]


@pytest.fixture
def site(here, tmp_path, monkeypatch):
    monkeypatch.setattr(site_check, "sleep", lambda seconds: None)
    log = property(lambda paths: f"{tmp_path}/{paths.app_name}.error.log")
    monkeypatch.setattr(Paths, "error_log", log)
    with ExitStack() as stack:
        yield Site(here, tmp_path, stack)


@pytest.mark.parametrize(
    ("recorded", "now"), [(200, 200), (404, 404), (401, 401), (500, 500), (503, 503), (200, 404)]
)
def test_usual_errors_and_removed_pages_are_no_failure(site, recorded, now):
    site.start(now)
    assert site.errors(recorded) == "" and site.run.failure is None
    assert f"answers with status {now}" in site.last_line


def test_last_line_has_the_status_of_the_url_that_it_names(site):
    api = "location /api/ { proxy_pass http://image-studio/; }"
    site.start(401, own=f"server {{ listen PORT; location / {{ return 200; }} {api} }}")
    assert site.errors(0) == ""
    assert re.search(r"status 200: http://[^/]+/$", site.last_line)


def test_single_error_is_no_failure(site):
    site.start(500, 200)
    assert site.errors(200) == ""


@pytest.mark.parametrize("recorded", [200, 502, 0])
def test_unreachable_app_fails_the_run_even_if_it_never_answered(site, recorded):
    site.start()
    error = site.errors(recorded)
    assert re.search(r"nginx: .*Connection refused.* 127\.0\.0\.1:\d+\n", error)
    assert "app1: the app is not ready" in error
    assert "gets 502" in site.run.failure.reason


def test_stopped_nginx_fails_the_run_also_in_maintenance(site):
    site.data = {"http_port": unused_port()}
    assert "curl: (7)" in site.errors(0, maintenance=True)


@pytest.mark.parametrize("how", [{"maintenance": True}, {"facts": ["maintenance yes"]}], ids=str)
def test_maintenance_mode_is_no_failure(site, how):
    site.start(200, maintenance=True)
    assert site.errors(200, **how) == ""
    assert "gets 503" in site.errors(200)


def test_new_server_error_fails_the_run_until_it_is_accepted(site):
    site.start(500)
    error = site.errors(200)
    assert "gets 500, but used to get 200" in error
    assert site.errors(200, accept_differences=re.search(r"differences=(\w+)", error)[1]) == ""
    (page,) = recorded_pages(site.hosts.given["record_start_pages"]["start_pages"])
    assert page.status == 500


@pytest.mark.parametrize(("statuses", "is_due"), [([200], False), ([], True)])
def test_run_with_nothing_to_do_takes_the_lock_only_to_fail(site, monkeypatch, statuses, is_due):
    monkeypatch.setattr(site_check.Run, "needs_update", lambda *_: False)
    site.start(*statuses)
    assert bool(site.errors(200, StateStage.Prepare)) == is_due


def test_firewall_in_front_of_nginx_only_changes_the_last_line(site, monkeypatch):
    monkeypatch.setattr(network, "connection_error", lambda *_: TimeoutError("timed out"))
    site.start(200)
    assert site.errors(200) == "" and "provider's firewall" in site.last_line


def test_own_block_is_asked_only_at_the_address_at_which_it_listens(hosts, tmp_path):
    (tmp_path / "own.conf").write_text(f"server {{ listen 192.0.2.1:8000; {PASS} }}")
    run = hosts.run(nginx_site=tmp_path / "own.conf")
    pages = start_pages(run.settings, run.cluster.lb[0])
    assert {page.request.entrance.address for page in pages} == {"192.0.2.1"}


def test_own_block_that_turns_the_load_balancer_away_is_unknown(site):
    site.start(200, own=f"server {{ listen PORT; if ($http_via = '') {{ return 444; }} {PASS} }}")
    assert site.errors(0) == "" and "has not seen it answer" in site.last_line
    assert len(site.run.record.skipped_checks) == 1
    assert "used to get 200" in site.errors(200)


@pytest.mark.parametrize(
    "command", [each for each in COMMANDS if each.revision], ids=lambda c: c.name
)
def test_every_command_that_starts_the_app_ends_with_the_check(command):
    assert re.search(
        r"site_check.finish\(run, member\)\s+run.lock.release", command.script.read_text()
    )
