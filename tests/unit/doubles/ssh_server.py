"""Fake SSH servers on loopback: they reject logins or forwarding, or return a fixed output."""

import os
import socket
import threading
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress

from paramiko import Channel, PKey, ServerInterface, SSHException, Transport
from paramiko.common import AUTH_SUCCESSFUL, OPEN_SUCCEEDED

LOOPBACK = "127.0.0.1"
LIMIT = 20


class RejectsLogins(ServerInterface):
    """A server that allows only logins with a key, and rejects every key."""

    def get_allowed_auths(self, username: str) -> str:
        return "publickey"


class RejectsForwarding(RejectsLogins):
    """A server that accepts every key, but forwards no connection."""

    def check_auth_publickey(self, username: str, key: PKey) -> int:
        return AUTH_SUCCESSFUL


class Shell(RejectsForwarding):
    """A server that returns the same output for every command, after reading its input."""

    def __init__(self, output: str, exit_code: int = 0) -> None:
        self.output = output
        self.exit_code = exit_code

    def check_channel_request(self, kind: str, chanid: int) -> int:
        return OPEN_SUCCEEDED

    def check_channel_exec_request(self, channel: Channel, command: bytes) -> bool:
        threading.Thread(target=self._answer, args=(channel,)).start()
        return True

    def answer(self, given: bytes) -> str:
        """Return the output of a command with this input."""
        return self.output

    def _answer(self, channel: Channel) -> None:
        # The client may have disconnected, because another host refused the run.
        with suppress(OSError, EOFError):
            channel.sendall(os.fsencode(self.answer(channel.makefile("rb").read())))
            channel.send_exit_status(self.exit_code)
            channel.close()


class Frozen(RejectsForwarding):
    """A server that accepts every key, but runs no command until a test sets `thawed`."""

    def __init__(self) -> None:
        self.thawed = threading.Event()

    def check_channel_request(self, kind: str, chanid: int) -> int:
        self.thawed.wait(LIMIT)
        return OPEN_SUCCEEDED


@contextmanager
def answering(answer: Callable[[socket.socket], None]) -> Iterator[int]:
    """Listen for one connection, which `answer` handles; yield the port."""
    with socket.create_server((LOOPBACK, 0)) as listener:
        listener.settimeout(LIMIT)
        thread = threading.Thread(target=lambda: answer(listener.accept()[0]))
        thread.start()
        yield listener.getsockname()[1]
        thread.join(LIMIT)
        assert not thread.is_alive()


@contextmanager
def ssh_server(
    key: PKey,
    door: Callable[[], ServerInterface] = RejectsLogins,
    other_keys: Iterable[PKey] = (),
) -> Iterator[int]:
    """Run a server with these host keys for one connection; yield its port."""
    transports: list[Transport] = []

    def answer(connection: socket.socket) -> None:
        transport = Transport(connection)
        transports.append(transport)
        for each in (key, *other_keys):
            transport.add_server_key(each)
        try:
            transport.start_server(server=door())
        except (SSHException, EOFError, ConnectionError):
            # The client rejected the host key.
            transport.close()

    with answering(answer) as port:
        yield port
    for transport in transports:
        transport.close()
        transport.join(LIMIT)
