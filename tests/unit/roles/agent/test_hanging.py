"""A JVM without an answer restarts only with proof that it hangs."""

import socket
import subprocess
from itertools import count, repeat
from signal import SIGCONT, SIGSTOP

import pytest

from roles.agent.machine.clock import Clock
from roles.agent.machine.commands import Commands
from roles.agent.machine.files import Files
from roles.agent.machine.network import ProbeResponse, waiting_requests
from roles.agent.machine.processes import Processes
from roles.agent.slots.hanging import LEAST_PROBES, PROBES_IF_BUSY, FailedProbe, Watchdog, cause_of
from roles.agent.slots.slot import read_slot
from roles.agent.slots.supervising import Supervisor
from tests.unit.doubles.app_machine import CHECKS, SESSION_SECONDS, Kernel
from tests.unit.doubles.lone_server import LoneServer


def silences(probes=3, is_stopped=False, runs=True, reports=True, **threads):
    return [
        FailedProbe(7, is_stopped, n * runs, {"looks": n * reports, **threads})
        for n in range(probes)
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


class SilentKernel(Kernel):
    """A request has long waited for a JVM that answers nothing, and may be using the CPU."""

    def __init__(self, systemd, ticks):
        super().__init__(systemd)
        self._ticks = ticks

    def output(self, *command):
        return " data_segs_in:1 lastrcv:60000"

    def ask_from_loopback(self, url, method):
        return ProbeResponse(0)

    def is_stopped(self, process):
        return False

    def ticks(self, process):
        return next(self._ticks)

    def send(self, process, signal):
        pass


@pytest.mark.parametrize(
    ("ticks", "probes"), [(repeat(5), LEAST_PROBES), (count(), PROBES_IF_BUSY)]
)
def test_watchdog_kills_a_frozen_jvm_after_enough_probes(ticks, probes):
    server = LoneServer()
    server.release("blue", "old")
    server.end_run()
    slot, frozen = read_slot(server.files, server.layout, "blue"), server.jvm("blue")
    server.files.write(slot.runtime("/threads"), "looks 7\n")
    kernel = SilentKernel(server.systemd, ticks)
    machine = server.machine._replace(commands=kernel, network=kernel, processes=kernel)
    supervisor = Supervisor(machine, CHECKS, SESSION_SECONDS, kernel.idle_seconds)
    watchdog = Watchdog(supervisor, server.layout)
    for _ in range(probes):
        assert server.jvm("blue") is frozen
        watchdog.look()
    assert server.jvm("blue") is not frozen


def test_process_counts_as_stopped_only_while_a_signal_pauses_it():
    processes = Processes(Files())
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as process:
        process.send_signal(SIGSTOP)
        is_stopped = Clock().wait_for(lambda: processes.is_stopped(process.pid), 10)
        process.send_signal(SIGCONT)
        assert is_stopped and Clock().wait_for(lambda: not processes.is_stopped(process.pid), 10)
