"""The byte stream to a host's sshd, over TCP and through a proxy command."""

import os
import socket
from hashlib import sha256

import pytest
from paramiko import ChannelException, ECDSAKey
from paramiko.common import OPEN_FAILED_CONNECT_FAILED, OPEN_SUCCEEDED

from roles.engine.ssh import transport
from roles.engine.ssh.route import SshRoute
from roles.engine.ssh.transport import ProxyError, nodelay_transport, open_socket
from tests.unit.doubles.ssh_server import LOOPBACK, RejectsForwarding, ssh_server


class Busy(RejectsForwarding):
    """A server that refuses the first two sessions."""

    refusals = 2

    def check_channel_request(self, kind, chanid):
        self.refusals -= 1
        return OPEN_FAILED_CONNECT_FAILED if self.refusals >= 0 else OPEN_SUCCEEDED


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


def test_refused_session_is_requested_again_until_the_time_is_up(monkeypatch):
    key = ECDSAKey.generate()
    with (
        ssh_server(key, Busy) as port,
        nodelay_transport(socket.create_connection((LOOPBACK, port))) as client,
    ):
        client.connect(username="admin", pkey=key)
        with monkeypatch.context() as patched, pytest.raises(ChannelException):
            patched.setattr(transport, "SESSION_WAIT_SECONDS", 0)
            client.open_session()
        assert client.open_session().active
