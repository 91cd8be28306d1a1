"""WebSockets and server-sent events arrive without delay, and stay open until a roll."""

import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from itertools import cycle, islice

import pytest
from tenacity import retry, stop_after_delay, wait_fixed
from websockets.exceptions import ConnectionClosed

from roles.lb.site import WORKER_SHUTDOWN_FACTOR
from tests.lab.interrupting import deploying
from tests.lab.mirror import TLS, Mirror, mirror
from tests.lab.rig import JAVA_OPTS
from tests.lab.settled import Settled
from tests.lab.web_socket import WebSocket

READ_TIMEOUT = 2
DRAIN_TIMEOUT = 5
QUIET_SECONDS = 2 * READ_TIMEOUT
# The longest delay on a busy machine.
LATE_SECONDS = 4
RELOADS = 3
EVENTS = 4
MOVING = "Route requests"
COUNT_OLD_WORKERS = "pgrep -fc '^nginx: worker process is shutting down' || true"


@pytest.fixture(scope="module")
def site(either: Settled) -> Iterator[Mirror]:
    drain = f"drain_timeout={DRAIN_TIMEOUT}"
    # All sites of nginx share the longest drain_timeout.
    with mirror(either.after_a_deploy(drain), *TLS, f"read_timeout={READ_TIMEOUT}", drain) as app:
        yield app


def is_echoed(socket: WebSocket, text: str) -> bool:
    socket.send(text)
    return socket.recv(timeout=LATE_SECONDS) == text


def test_idle_websocket_outlives_the_read_timeout(site: Mirror) -> None:
    with site.socket("/socket") as socket:
        assert is_echoed(socket, "first")
        # Nothing arrives, and the connection stays open.
        with pytest.raises(TimeoutError):
            socket.recv(timeout=QUIET_SECONDS)
        assert is_echoed(socket, "second")


def test_events_arrive_one_by_one(site: Mirror) -> None:
    with site.client() as client:
        headers = {"Accept": "text/event-stream"}
        with client.stream("GET", f"/events?count={EVENTS}&seconds=1", headers=headers) as stream:
            assert stream.headers["Content-Type"].startswith("text/event-stream")
            times = [time.monotonic() for line in stream.iter_lines() if line.startswith("data:")]
    assert len(times) == EVENTS
    # Buffered events would arrive at the same time, even on a busy machine.
    assert times[-1] - times[0] > 1


def test_quiet_event_stream_outlives_the_read_timeout(site: Mirror) -> None:
    with site.client() as client:
        headers, path = {"Accept": "text/event-stream"}, f"/events?count=2&seconds={QUIET_SECONDS}"
        with client.stream("GET", path, headers=headers) as stream:
            assert sum(line.startswith("data:") for line in stream.iter_lines()) == 2


def wait_for_end(socket: WebSocket) -> float:
    """Wait until the server closes the WebSocket, and return the time."""
    with suppress(ConnectionClosed):
        socket.recv()
    return time.monotonic()


@pytest.mark.in_place
def test_roll_closes_websockets_only_after_drain_timeout(site: Mirror) -> None:
    with ExitStack() as stack:
        doors = islice(cycle(site.doors), 4)
        sockets = [stack.enter_context(door.socket("/socket")) for door in doors]
        pool = stack.enter_context(ThreadPoolExecutor(len(sockets)))
        waiting = [pool.submit(wait_for_end, socket) for socket in sockets]
        turns = list[float]()
        with deploying(site.rig, *site.app.settings, f"{JAVA_OPTS} -Danother=turn") as deploy:
            for operation in deploy.operations():
                if operation.endswith(MOVING):
                    turns.append(time.monotonic())
            assert deploy.finish() == 0
        ends = sorted(end.result() for end in waiting)
    # Half of them are at the server with the first turn; the others stay until the second turn.
    # On a slow machine, the nginx workers that the first turn has replaced exit before that.
    workers_exit = turns[0] + WORKER_SHUTDOWN_FACTOR * DRAIN_TIMEOUT
    for turn, (first, last) in zip(turns, (ends[:2], ends[2:]), strict=True):
        assert min(turn + DRAIN_TIMEOUT, workers_exit) <= first
        assert last <= turn + 2 * DRAIN_TIMEOUT + LATE_SECONDS


def test_old_nginx_workers_exit_after_drain_timeout(site: Mirror) -> None:
    def wait_for_old_workers(count: int, seconds: int) -> None:
        @retry(stop=stop_after_delay(seconds), wait=wait_fixed(0.2))
        def check_count() -> None:
            assert int(site.rig.run(site.lb, COUNT_OLD_WORKERS)) == count

        check_count()

    with ExitStack() as stack:
        for number in range(RELOADS):
            socket = stack.enter_context(site.socket("/socket"))
            site.rig.run(site.lb, "systemctl reload nginx")
            wait_for_old_workers(number + 1, LATE_SECONDS)
            assert is_echoed(socket, "still here")
        wait_for_old_workers(0, WORKER_SHUTDOWN_FACTOR * DRAIN_TIMEOUT + LATE_SECONDS)
