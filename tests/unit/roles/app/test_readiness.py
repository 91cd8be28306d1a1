"""The readiness check: the responses that it waits out, and those that end it early."""

import re
from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest

from tests.unit.doubles.answering_app import answering
from tests.unit.doubles.fake_app_server import FakeAppServer

LONG_TIMEOUT = "60"
ADVICE = {
    401: ("requires a login there", "readiness_path", "remove that setting"),
    403: ("requires a login there", "readiness_path", "remove that setting"),
    404: ("context path", "readiness_path", "readiness_port"),
    410: ("readiness_path",),
    204: ("readiness_path",),
    302: ("redirects to http://127.0.0.1:{port}/login", "a login", "https"),
}


@pytest.fixture
def server(tmp_path: Path) -> Iterator[FakeAppServer]:
    server = FakeAppServer(tmp_path)
    server.install("r1")
    yield server
    server.close()


def failed_check(lines: Sequence[str]) -> str:
    (check,) = [line for line in lines if line.startswith("failure ")]
    return check.removeprefix("failure ")


@pytest.mark.parametrize("status", ADVICE)
@pytest.mark.thorough
def test_permanent_error_ends_the_readiness_check_early_with_advice(
    server: FakeAppServer, status: int
) -> None:
    with answering(status, leads_to="/login" if status == 302 else "") as app:
        port = app.server_port
        result = server.update(
            "r1", readiness=f":{port}/shop/health", readiness_timeout=LONG_TIMEOUT
        )
        requests = len(app.asked)
    error = failed_check(result.lines)
    assert not result.succeeded
    prefix = f"readiness: http://127.0.0.1:{port}/shop/health answered {status}"
    assert error.startswith(prefix) and "waiting does not change that" in error
    assert all(word.format(port=port) in error for word in ADVICE[status]), error
    # One request every 0.2 s, for far less than the minute of the timeout.
    assert 1 < requests < 40


@pytest.mark.parametrize("error", [404, 503, 500])
def test_readiness_check_waits_if_an_error_goes_away(server: FakeAppServer, error: int) -> None:
    with answering(error, error, 200) as app:
        result = server.update(
            "r1", readiness=f":{app.server_port}/health", readiness_timeout=LONG_TIMEOUT
        )
    assert result.succeeded and len(app.asked) == 3


def test_readiness_check_waits_while_errors_alternate(server: FakeAppServer) -> None:
    # Together they take longer than a permanent error needs to end the check.
    with answering(*[404, 503] * 8, 200) as app:
        assert server.update(
            "r1", readiness=f":{app.server_port}/health", readiness_timeout=LONG_TIMEOUT
        ).succeeded


@pytest.mark.parametrize("status", [503, 500, None])
def test_readiness_check_waits_for_server_errors_until_the_timeout(
    server: FakeAppServer, status: int | None
) -> None:
    with answering(status or 200) as app:
        port = app.server_port if status else 1
        result = server.update("r1", readiness=f":{port}/health", readiness_timeout="2")
    error = f"answered {status}" if status else "gave no answer"
    assert failed_check(result.lines) == (
        f"readiness: http://127.0.0.1:{port}/health {error} for 2 s (readiness_timeout)"
    )


def test_readiness_request_looks_like_one_forwarded_from_https(server: FakeAppServer) -> None:
    with answering(200) as app:
        result = server.update("r1", readiness=f":{app.server_port}/health?group=ready")
    assert result.succeeded and app.asked == [("/health?group=ready", "https")]


def test_readiness_request_ignores_the_proxy_of_the_host(
    server: FakeAppServer, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("http_proxy", "http://127.0.0.1:1")
    with answering(200) as app:
        assert server.update("r1", readiness=f":{app.server_port}/health").succeeded


def test_restored_release_is_checked_at_its_own_readiness_url(server: FakeAppServer) -> None:
    server.install("r2")
    with answering(200) as own, answering(404) as other:
        # The environment may name an address, if Actuator has its own port.
        assert server.update("r1", readiness=f":{own.server_port}/health").succeeded
        result = server.update("r2", readiness=f":{other.server_port}/shop/health")
    assert [path for path, _ in own.asked] == ["/health", "/health"]
    assert re.search("/shop/health answered 404", failed_check(result.lines))


def test_environment_without_readiness_url_uses_the_configured_one(
    server: FakeAppServer,
) -> None:
    # Earlier versions of the kit wrote no readiness URL.
    environment = f'SERVER_PORT="{server.port}"\n'
    with answering(200) as app:
        result = server.update(
            "r1", now=f"127.0.0.1:{app.server_port}/health", environment=environment
        )
    assert result.succeeded and [path for path, _ in app.asked] == ["/health"]
