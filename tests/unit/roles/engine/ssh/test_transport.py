"""Test SSH transports over sockets, jump hosts and ProxyCommands."""

import socket
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import pytest
from paramiko import Channel, ProxyCommand, SSHException, Transport

from roles.engine.ssh.transport import Connection, prompt_transport
from tests.unit.doubles.ssh_server import LOOPBACK


class Jump(Channel):
    """A channel through a jump host, to which `connection` leads."""

    def __init__(self, connection: Connection) -> None:
        super().__init__(0)
        self.jump = Transport(connection)

    def get_transport(self) -> Transport:
        return self.jump


@contextmanager
def loopback_connection() -> Iterator[socket.socket]:
    listener = socket.create_server((LOOPBACK, 0))
    with listener, socket.create_connection(listener.getsockname()) as client:
        yield client


@pytest.mark.parametrize("jumps", [0, 1, 2])
def test_small_packets_are_sent_at_once_through_any_number_of_jumps(jumps: int) -> None:
    with loopback_connection() as sock:
        connection: Connection = sock
        for _ in range(jumps):
            connection = Jump(connection)
        assert prompt_transport(connection).sock is connection
        assert sock.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY)


@contextmanager
def proxy_command(line: str) -> Iterator[ProxyCommand]:
    started = ProxyCommand(line)
    process: subprocess.Popen[Any] = started.process
    with process:
        yield started
        process.kill()


def test_proxy_command_sends_and_receives_data() -> None:
    with proxy_command("head -c 5") as started:
        sock: Any = prompt_transport(started).sock
        sock.settimeout(20)
        sock.send(b"hello")
        assert sock.recv(100) == b"hello"
        assert sock.recv(100) == b""


def test_silent_proxy_command_times_out() -> None:
    with proxy_command("cat") as started:
        sock: Any = prompt_transport(started).sock
        sock.settimeout(0.01)
        with pytest.raises(TimeoutError):
            sock.recv(100)


@pytest.mark.parametrize("line", ["true", "head -c 1"])
def test_ended_proxy_command_raises_connection_error(line: str) -> None:
    with proxy_command(line) as started:
        transport = prompt_transport(started)
        with pytest.raises((SSHException, EOFError)):
            transport.start_client(timeout=20)
        transport.join(20)
        started.process.wait(20)
        transport.stop_thread()
