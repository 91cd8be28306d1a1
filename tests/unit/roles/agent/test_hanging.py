"""A JVM without an answer restarts only with proof that it hangs."""

import socket

import pytest

from roles.agent.machine.clock import Clock
from roles.agent.machine.commands import Commands
from roles.agent.machine.network import waiting_requests
from roles.agent.slots.hanging import PROBES_IF_BUSY, FailedProbe, cause_of


def silences(count=3, is_stopped=False, runs=True, reports=True, **threads):
    return [
        FailedProbe(7, is_stopped, n * runs, {"looks": n * reports, **threads})
        for n in range(count)
    ]


@pytest.mark.parametrize(
    ("seen", "without_sessions", "with_sessions"),
    [
        (silences(25, stuck=0), "", ""),
        (silences(2, is_stopped=True), "", ""),
        (silences(is_stopped=True), "stopped", "stopped"),
        (silences(deadlocked=1), "deadlocked", "deadlocked"),
        (silences(stuck=9), "stuck", ""),
        (silences(stuck=9, timed=200), "", ""),
        (silences(stuck=60, timed=200), "stuck", "stuck"),
        (silences(runs=False, reports=False), "frozen", "frozen"),
        (silences(PROBES_IF_BUSY - 1, reports=False), "", ""),
        (silences(PROBES_IF_BUSY, reports=False), "frozen", "frozen"),
        ([FailedProbe(7, False, 0, {})] * 25, "", ""),
    ],
)
def test_cause(seen, without_sessions, with_sessions):
    assert (cause_of(seen, False), cause_of(seen, True)) == (without_sessions, with_sessions)


@pytest.mark.parametrize("side", ["server", "client"])
def test_connection_waits_only_between_a_request_and_its_response(side):
    with socket.create_server(("127.0.0.1", 0)) as listener:

        def waiting():
            return waiting_requests(Commands(), side, [listener.getsockname()[1]])

        with socket.create_connection(listener.getsockname()) as client:
            assert not waiting()
            client.sendall(b"request")
            assert Clock().wait_for(lambda: any(waiting()), 10)
            with listener.accept()[0] as server:
                server.sendall(b"response")
                client.recv(99)
                assert not waiting()
                # The kernel's times are in steps of some milliseconds.
                assert Clock().wait_for(lambda: client.sendall(b"next") or waiting(), 10)
