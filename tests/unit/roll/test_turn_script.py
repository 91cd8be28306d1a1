"""turn.sh: the state of an app server after turns with healthy and failing releases."""

import os
from collections.abc import Iterator
from pathlib import Path
from socket import create_connection

import pytest

from tests.unit.doubles.fake_app_server import FakeAppServer

FAILURES = {
    "does-not-start": "start: systemd did not start the unit within 5 s",
    "crashes": "start: the unit did not stay up",
    "never ready": "readiness: http://127.0.0.1:{port}/ready answered 503 for 1 s",
    "fails visitors": "smoke: step 2 (POST /image): expected status 200, found status 500",
}


@pytest.fixture
def server(tmp_path: Path) -> Iterator[FakeAppServer]:
    server = FakeAppServer(tmp_path)
    server.install("r1")
    yield server
    server.close()


def everywhere(release: str, previous: str | None) -> dict[str, str | None]:
    return {"current": release, "running": release, "healthy": release, "previous": previous}


def test_healthy_release_is_installed_and_the_previous_one_kept(server: FakeAppServer) -> None:
    first = server.turn("r1")
    assert first.succeeded and first.lines[-1].startswith("ready after ")
    assert server.in_place() == everywhere("r1", previous=None)
    server.install("r2")
    second = server.turn("r2")
    assert second.succeeded and second.lines[-1].startswith("ready after ")
    assert server.in_place() == everywhere("r2", previous="r1")
    assert server.lines("history") == ["r1", "r2"]
    assert server.lines("rolled-back") == []


def test_turn_waits_for_requests_in_flight_until_the_drain_timeout(server: FakeAppServer) -> None:
    with create_connection(("127.0.0.1", server.port)):
        turn = server.turn("r1", drain_timeout="1")
    assert "gave up waiting for requests in flight after 1 s" in turn.lines
    assert "gave up" not in " ".join(server.turn("r1").lines)


@pytest.mark.parametrize("behaviour", FAILURES)
def test_previous_release_is_restored_if_the_new_one_fails_a_gate(
    server: FakeAppServer, behaviour: str
) -> None:
    server.turn("r1")
    server.install("r2", behaviour)
    gate = FAILURES[behaviour].format(port=server.port)
    failed = server.turn("r2", failed_gate=gate)
    assert not failed.succeeded and failed.lines[-1] == "outcome: restored"
    assert f"gate failed: {gate}" in failed.lines and "log: a line of the log" in failed.lines
    assert server.in_place() == everywhere("r1", previous=None)
    assert server.lines("history") == ["r1"] and server.lines("rolled-back") == []
    assert server.releases() == {"r1", "r2"}


def test_release_is_not_healthy_until_test_visitors_have_tried_it(server: FakeAppServer) -> None:
    server.turn("r1")
    server.install("r2")
    # If the run dies after this step, the previous revision must still count as the healthy one.
    assert server.switch("r2").succeeded
    assert server.in_place() == everywhere("r1", previous=None) | {
        "current": "r2",
        "running": "r2",
    }
    assert server.turn("r2").succeeded
    assert server.in_place() == everywhere("r2", previous="r1")


def test_previous_release_is_restored_if_the_new_one_dies_when_ready(server: FakeAppServer) -> None:
    server.turn("r1")
    server.install("r2")
    assert server.switch("r2").succeeded
    server.install("r2", "crashes")
    verdict = server.judge("r2")
    assert not verdict.succeeded and verdict.lines[-1] == "outcome: restored"
    assert "gate failed: start: the unit did not stay up" in verdict.lines
    assert server.in_place() == everywhere("r1", previous=None)


@pytest.mark.parametrize("behaviour", FAILURES)
def test_first_release_is_stopped_if_it_fails_a_gate(server: FakeAppServer, behaviour: str) -> None:
    server.install("r0", behaviour)
    failed = server.turn("r0", failed_gate=FAILURES[behaviour])
    assert not failed.succeeded and failed.lines[-1] == "outcome: out"
    assert server.in_place() == {
        "current": "r0",
        "running": None,
        "healthy": None,
        "previous": None,
    }
    assert server.lines("history") == []


def test_server_is_out_if_the_previous_release_fails_too(server: FakeAppServer) -> None:
    server.turn("r1")
    server.install("r1", "never ready")
    server.install("r2", "does-not-start")
    failed = server.turn("r2")
    assert not failed.succeeded and failed.lines[-1] == "outcome: out"
    assert server.in_place() == everywhere("r1", previous=None) | {"running": None}


@pytest.mark.parametrize(
    ("main_pid", "reported"), [(0, True), (os.getpid(), False)], ids=["another", "its own"]
)
def test_other_process_that_uses_the_port_is_reported(
    server: FakeAppServer, main_pid: int, reported: bool
) -> None:
    server.install("r0", "never ready")
    (server.folder / "main-pid").write_text(f"{main_pid}\n")
    lines = server.turn("r0").lines
    message = f"port {server.port} is in use by: LISTEN"
    assert any(line.startswith(message) for line in lines) is reported


@pytest.mark.parametrize("behaviour", ["does well", "never ready", "fails visitors"])
def test_each_release_is_checked_at_its_own_port(server: FakeAppServer, behaviour: str) -> None:
    server.turn("r1")
    server.install("r2", behaviour)
    failed_gate = FAILURES[behaviour] if behaviour == "fails visitors" else ""
    turn = server.turn("r2", port=server.other_port, failed_gate=failed_gate)
    expected = ("r2", "r1") if behaviour == "does well" else ("r1", None)
    assert server.in_place() == everywhere(expected[0], previous=expected[1])
    assert turn.succeeded or turn.lines[-1] == "outcome: restored"
