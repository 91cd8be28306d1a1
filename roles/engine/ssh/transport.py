"""The SSH transport of the kit."""

import os
import select
import socket
from typing import Any

from paramiko import Channel, ProxyCommand, Transport

Connection = socket.socket | Channel | ProxyCommand


class EndingCommand(ProxyCommand):
    """A ProxyCommand that may end by itself.

    paramiko's own class keeps waiting for the output of an ended command, and fails to close it.
    """

    def __init__(self, started: ProxyCommand) -> None:
        self.cmd, self.process, self.timeout = started.cmd, started.process, started.timeout

    def recv(self, size: int) -> bytes:
        """Return up to `size` bytes; nothing if the command has ended."""
        output: Any = self.process.stdout
        if not select.select([output], [], [], self.timeout)[0]:
            raise TimeoutError
        return os.read(output.fileno(), size)

    def close(self) -> None:
        self.process.terminate()


def prompt_transport(connection: Connection, **options: Any) -> Transport:
    """Return a paramiko transport that sends small packets at once (TCP_NODELAY).

    With Nagle's algorithm, paramiko's default, a small command takes 54 ms instead of 4.5 ms.
    """
    wire = connection
    # Behind a jump host, this is a channel of another transport, which paramiko has made.
    while isinstance(wire, Channel):
        wire = wire.get_transport().sock
    if isinstance(wire, socket.socket):
        wire.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    if isinstance(connection, ProxyCommand):
        connection = EndingCommand(connection)
    return Transport(connection, **options)
