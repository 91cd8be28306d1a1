"""Health checks by test visitors during a rollout, with healthy and failing releases."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from session_cluster.shared.cluster.journey import StartPageStep
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits import health_checks, sessions, visits
from session_cluster.shared.visits.followed_session import FollowedSession, unreadable
from session_cluster.shared.visits.health_checks import HealthChecks, is_warm
from session_cluster.shared.visits.in_redis import SessionDeletionResult, forget
from session_cluster.shared.visits.retrying import keep_trying
from session_cluster.shared.visits.visits import Visits
from session_cluster.shared.visits.walk import StepFailedError
from tests.phrases import ERROR_PAGE_FOUND, JOURNEY_IS_WEAK
from tests.unit.doubles.answering_hosts import AnsweringHosts, command_for
from tests.unit.doubles.examples import UPLOAD
from tests.unit.doubles.fake_app import FakeApp, ReleaseHandler
from tests.unit.doubles.jars import write_jar
from tests.unit.doubles.loopback_transport import LoopbackTransport
from tests.unit.doubles.role import FRESH_HOST

UNREAD = "sessions: a session of the previous release can't be read: step 3 (GET /image/raw)"
FAILURES = {
    "answers 500": "smoke: step 2 (POST /image): expected status 200, found status 500; "
    "tried # times in # s (smoke_timeout is 1 s)",
    "refuses": "smoke: step 2 (POST /image): expected status 200, found status 403",
    "swaps": "smoke: step 3 (GET /image/raw): expected {unique}, # bytes, found 7 other bytes",
    "forgets": f"{UNREAD}: expected status 200, found status 500; tried # times in # s "
    "(session_gate_timeout is 1 s)",
}
NUMBER = re.compile(r"(?<=tried )[2-9](?= times)|(?<=times in )\d+|(?<=unique}, )\d+")


class Site:
    """An app server on the loopback interface, and its test visitors."""

    def __init__(self, folder: Path, patch: pytest.MonkeyPatch) -> None:
        self.folder, self.transport = folder, LoopbackTransport()
        self.release = FakeApp(folder, {})
        self.hosts = AnsweringHosts(patch)
        self.kept_in_redis = True
        self.forgotten: set[str] = set()
        patch.setattr(visits, "transport_of", lambda host: self.transport)
        patch.setattr(visits, "forget", self.forget)

    def forget(self, run: Run, keys: set[str]) -> SessionDeletionResult:
        self.forgotten |= keys
        return SessionDeletionResult(frozenset(keys) if self.kept_in_redis else frozenset())

    def play(self, release: str, behaviour: str = "does well") -> None:
        """Run a release with the given behaviour."""
        folder = self.folder / "releases" / release
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "behaviour").write_text(behaviour)
        (self.folder / "running").write_text(f"{release} {self.release.server_port}")

    def checks(self, *facts: str, **settings: object) -> HealthChecks:
        port = self.release.server_port
        running = ["active yes", f"port {port}"]
        self.hosts.all_facts["app1"] = [*FRESH_HOST.splitlines(), *running, *facts]
        jar = str(write_jar(self.folder / "site.jar"))
        defaults = {
            "smoke_timeout": 1,
            "session_gate_timeout": 1,
            "app_port": port,
            "app_jar": jar,
            "journey": UPLOAD,
        }
        run = self.hosts.run("deploy", **(defaults | settings))
        return HealthChecks(Visits(run, run.cluster.app[0], run.settings.app_port))


@pytest.fixture
def site(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Site]:
    site = Site(tmp_path, monkeypatch)
    site.play("r1")
    yield site
    site.release.close()


def test_healthy_release_passes_and_keeps_no_test_sessions(site: Site) -> None:
    checks = site.checks()
    checks.create_test_session()
    site.play("r2")
    assert checks.verdict(keeps_in_redis=True).failed is None
    assert checks.visits.said == []
    created = {f"spring:session:sessions:{session}" for session in site.release.sessions}
    assert site.forgotten == created and len(created) == 2
    server = checks.visits.run.cluster.app[0].address
    assert set(site.transport.destinations) == {(server, site.release.server_port)}


@pytest.mark.parametrize("behaviour", ["does well", "answers 500"])
def test_probe_leaves_no_open_connection_that_would_delay_the_drain(
    site: Site, behaviour: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    # With HTTP/1.1 the server keeps connections open.
    monkeypatch.setattr(ReleaseHandler, "protocol_version", "HTTP/1.1")
    site.play("r1", behaviour)
    site.checks().create_test_session()
    assert site.transport.channels and all(each.closed for each in site.transport.channels)


@pytest.mark.parametrize("behaviour", FAILURES)
def test_failing_release_reports_the_failed_check_and_its_error(site: Site, behaviour: str) -> None:
    checks = site.checks()
    checks.create_test_session()
    site.play("r2", behaviour)
    verdict = checks.verdict(keeps_in_redis=True)
    assert NUMBER.sub("#", verdict.failed) == FAILURES[behaviour]
    assert verdict.check == ("sessions" if behaviour == "forgets" else "smoke")
    assert site.forgotten == {f"spring:session:sessions:{each}" for each in site.release.sessions}


@pytest.mark.parametrize(("facts", "is_first_deploy"), [([], True), (["healthy sum1"], False)])
def test_only_a_first_deploy_is_advised_to_go_live_without_its_refused_user(
    site, monkeypatch, facts, is_first_deploy
):
    def refuse(handler):
        handler.rfile.read(int(handler.headers["Content-Length"]))
        handler._answer(401)

    monkeypatch.setattr(ReleaseHandler, "do_POST", refuse)
    journey = [{"post": "/login", "login": ["ada", "secret"]}, {"get": "/image"}]
    checks = site.checks(*facts, journey=journey)
    error = checks.verdict(keeps_in_redis=False).failed
    assert health_checks.CHECK_THE_USER in error
    assert (health_checks.NO_USER_YET in error) == is_first_deploy


def test_checks_are_repeated_if_a_release_is_slow_at_first(site: Site, monkeypatch) -> None:
    monkeypatch.setattr("session_cluster.shared.visits.retrying.RETRY_SECONDS", 0.01)
    checks = site.checks(smoke_timeout=20, session_gate_timeout=20)
    checks.create_test_session()
    site.play("r2", "slow at first")
    assert checks.verdict(keeps_in_redis=True).failed is None
    error = "expected status 200, found status 500"
    assert checks.visits.said == [
        f"passed on attempt 3; last error: {UNREAD}: {error}",
        f"passed on attempt 5; last error: smoke: step 3 (GET /image/raw): {error}",
    ]


def test_first_requests_that_use_up_the_timeout_are_repeated(monkeypatch):
    clock, step = [0], StartPageStep.model_validate({"get": "/"})
    monkeypatch.setattr("session_cluster.shared.visits.retrying.monotonic", lambda: clock[0])

    def attempt():
        if clock[0] < 20:
            clock[0] += 10
            raise StepFailedError(1, step, "a response", "ReadTimeout", is_retryable=True)

    tried = keep_trying("smoke", 10, "smoke_timeout", attempt)
    assert not tried.failed and tried.said[0].startswith("passed on attempt 3")


def test_smoke_check_fails_if_redis_lacks_the_session(site: Site) -> None:
    site.kept_in_redis = False
    assert site.checks().verdict(keeps_in_redis=False).failed is None
    gate = site.checks().verdict(keeps_in_redis=True).failed
    assert gate and gate.startswith("smoke: the test visitor has no session in the kit's Redis")
    journey = [{"get": "/image"}]
    assert site.checks(journey=journey).verdict(keeps_in_redis=True).failed is None


def test_failed_query_of_redis_is_not_reported_as_a_missing_session(
    site: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    checks = site.checks()
    monkeypatch.setattr(visits, "forget", forget)
    site.hosts.answers["forget_sessions"] = ["the connection to redis1 was lost: timed out"]
    site.hosts.failing = {"forget_sessions"}
    assert checks.verdict(keeps_in_redis=True).failed == (
        "smoke: can't query Redis from redis1 (the connection to redis1 was lost: timed out)"
    )


def test_old_session_is_not_checked_if_the_old_release_created_none(site: Site) -> None:
    site.play("r1", "answers 500")
    checks = site.checks()
    checks.create_test_session()
    (message,) = checks.visits.said
    assert message.startswith("no test session from the running release: step 2 (POST /image)")
    site.play("r2", "forgets")
    assert checks.verdict(keeps_in_redis=True).failed is None


@pytest.mark.parametrize(
    ("behaviour", "keeps_in_redis", "message"),
    [
        ("does well", True, None),
        ("forgets", True, "expected the same session, found a new one"),
        ("does well", False, "the test visitor has no session in the kit's Redis"),
        ("answers 500", True, "expected a status below 500, found status 500"),
    ],
)
def test_start_page_must_keep_its_session(
    site: Site, behaviour: str, keeps_in_redis: bool, message: str | None
) -> None:
    checks = site.checks(journey=[])
    checks.create_test_session()
    site.play("r2", behaviour)
    site.kept_in_redis = keeps_in_redis
    gate = checks.verdict(keeps_in_redis=True).failed
    assert (gate is None) if message is None else (gate and message in gate)
    assert site.forgotten == {f"spring:session:sessions:{each}" for each in site.release.sessions}


@pytest.mark.parametrize(("behaviour", "is_readable"), [("does well", True), ("forgets", False)])
def test_session_of_another_release_is_tried_once(site: Site, behaviour: str, is_readable: bool):
    with site.checks().visits as origin:
        visitor, _ = origin.new_session()
        sent = len(visitor.requests)
        site.play("r2", behaviour)
        assert (unreadable(visitor, site.checks().visits) is None) == is_readable
        assert len(visitor.requests) == sent + 1


def test_session_is_checked_if_only_the_jvm_knows_the_name_of_its_cookie(site, monkeypatch):
    monkeypatch.setattr(sessions, "SESSION_COOKIES", ())
    checks = site.checks(journey=[])
    checks.visits.run.record.candidate_cookies.add("SESSION")
    checks.create_test_session()
    site.play("r2", "forgets")
    assert "expected the same session" in checks.verdict(keeps_in_redis=False).failed


def test_start_page_without_a_session_is_enough(site: Site) -> None:
    site.play("r1", "has no sessions")
    checks = site.checks(journey=[])
    checks.create_test_session()
    site.play("r2", "has no sessions")
    assert checks.verdict(keeps_in_redis=True).failed is None
    assert checks.visits.said == [] and site.forgotten == set()


def test_ssh_server_without_tcp_forwarding_is_reported(site: Site) -> None:
    site.transport.prohibited = True
    gate = site.checks().verdict(keeps_in_redis=True).failed
    assert gate and "AllowTcpForwarding" in gate


@pytest.mark.parametrize(
    ("seconds", "warm"),
    [
        ([], False),
        ([0.01] * 7, False),
        ([0.01] * 8, True),
        ([0.9, 0.8, 0.7, 0.6, 0.5, 0.4, 0.3, 0.2], False),
        # A single slow look says nothing.
        ([0.9, 0.02, 0.02, 0.02, 0.5, 0.02, 0.019, 0.02], True),
    ],
)
def test_server_is_warm_when_it_no_longer_gets_faster(seconds: list[float], warm: bool) -> None:
    assert is_warm(seconds) is warm


@pytest.mark.parametrize(
    ("path", "is_retried"), [("/login", True), ("", False), ("/a/actuator/health/readiness", False)]
)
def test_wrong_answer_is_retried_only_if_a_page_stands_in_for_actuator(
    site, path, is_retried, monkeypatch
):
    monkeypatch.setattr("session_cluster.shared.visits.retrying.STARTING_RETRY_SECONDS", 0.1)
    site.play("r1", "refuses")
    failure = site.checks(readiness_path=path, smoke_timeout=1).verdict(keeps_in_redis=False).failed
    assert "found status 403" in failure and ("; tried" in failure) == is_retried


def test_every_check_fails_on_an_error_page_with_status_200(site, monkeypatch):
    monkeypatch.setattr(ReleaseHandler, "do_GET", answer_with(b"<nav>reader</nav><h1>Error</h1>"))
    checks = site.checks(journey=[{"get": "/loans", "shows": "reader"}])
    failures = (
        checks.verdict(False).failed,
        checks.visits.find_journey_error(),
        checks.visits.find_journey_error_once(),
    )
    assert all(ERROR_PAGE_FOUND in failure for failure in failures)


def test_journey_that_proves_little_is_reported(site, monkeypatch):
    monkeypatch.setattr(ReleaseHandler, "do_GET", answer_with(b"<nav>reader</nav>"))
    checks = site.checks(journey=[{"get": "/loans", "shows": "reader"}])
    assert checks.verdict(keeps_in_redis=False).failed is None
    assert checks.visits.said[0].startswith(JOURNEY_IS_WEAK)


def answer_with(html):
    def answer(handler):
        handler.send_response(200)
        handler.send_header("Content-Type", "text/html")
        handler.end_headers()
        handler.wfile.write(html)

    return answer


@pytest.mark.parametrize("work", ["deploy", "rollback"])
def test_only_a_rollback_empties_the_caches_until_its_target_passes(site, monkeypatch, work):
    monkeypatch.setattr(visits, "clear_caches", lambda run: site.play("r1") or ["Emptied"])
    site.play("r1", "answers 500")
    checks = site.checks()
    checks.visits.run.command = command_for(work)
    passes = checks.verdict(keeps_in_redis=False).failed is None
    assert passes == ("Emptied" in checks.visits.said) == (work == "rollback")


@pytest.mark.parametrize(("path", "has_session"), [("/image", False), ("/", True)])
def test_page_that_sets_no_cookie_gives_no_session_to_try_on_another_jvm(
    site: Site, path: str, has_session: bool
) -> None:
    checks = site.checks(journey=[{"get": path}, {"get": "/image", "shows": "Upload"}])
    assert (FollowedSession.begin(checks.visits, 1) is not None) == has_session
