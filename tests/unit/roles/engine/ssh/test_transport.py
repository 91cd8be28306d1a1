"""The byte stream to a host's sshd, over TCP and through a proxy command."""

import os
import socket
from hashlib import sha256

import pytest

from roles.engine.ssh.route import SshRoute
from roles.engine.ssh.transport import ProxyError, nodelay_transport, open_socket
from tests.unit.doubles.ssh_server import LOOPBACK


def through(script, seconds=20):
    return open_socket(SshRoute("app1", {"proxycommand": [f"sh -c '{script}'"]}), seconds)


def test_small_packets_are_sent_at_once():
    with socket.create_server((LOOPBACK, 0)) as listener:
        route = SshRoute(LOOPBACK, {"port": [str(listener.getsockname()[1])]})
        with open_socket(route, 20) as connection:
            assert nodelay_transport(connection).sock is connection
            assert connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY)


def test_proxy_command_gets_every_byte_and_survives_ctrl_c():
    content = os.urandom(5_000_000)
    with through("kill -INT $$; echo %h; sha256sum") as connection, connection.makefile() as output:
        connection.sendall(content)
        connection.shutdown(socket.SHUT_WR)
        assert output.read().split() == ["app1", sha256(content).hexdigest(), "-"]


@pytest.mark.parametrize(
    ("script", "seconds", "message"),
    [
        ("echo refused >&2", 20, "refused"),
        ("true", 20, "command has ended"),
        ("cat", 0.5, "no answer"),
    ],
)
def test_failed_proxy_command_is_explained(script, seconds, message):
    with pytest.raises(ProxyError, match=message):
        through(script, seconds)
