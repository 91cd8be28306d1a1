"""A fake SSH connection, whose channels connect to ports on loopback."""

import socket

from paramiko import ChannelException


class LoopbackChannel:
    """A socket with the methods of a paramiko channel."""

    def __init__(self, port: int) -> None:
        self._socket = socket.create_connection(("127.0.0.1", port))
        self.closed = False
        self.settimeout, self.recv = self._socket.settimeout, self._socket.recv
        self.sendall, self.fileno = self._socket.sendall, self._socket.fileno

    def recv_ready(self) -> bool:
        return False

    def close(self) -> None:
        self.closed = True
        self._socket.close()


class LoopbackTransport:
    """A transport to ports on loopback; if `prohibited`, it refuses channels like sshd."""

    def __init__(self) -> None:
        self.prohibited = False
        self.destinations: list[tuple[str, int]] = []
        self.channels: list[LoopbackChannel] = []

    def open_channel(
        self,
        kind: str,
        destination: tuple[str, int],
        source: tuple[str, int],
        timeout: float | None = None,
    ) -> LoopbackChannel:
        assert kind == "direct-tcpip"
        self.destinations.append(destination)
        if self.prohibited:
            raise ChannelException(1, "Administratively prohibited")
        try:
            self.channels.append(LoopbackChannel(destination[1]))
        except ConnectionRefusedError:
            raise ChannelException(2, "Connect failed") from None
        return self.channels[-1]
