"""Tunnels HTTP to an app or nginx through SSH, so that no other port needs to be reachable."""

import ssl
from collections.abc import Iterable
from socket import socket
from typing import Any, cast

import httpcore
from httpcore._backends.sync import TLSinTLSStream
from paramiko import Channel, ChannelException, SSHException, Transport

# A dummy source address. SSH requires one for each forwarded connection, but any value works.
NOWHERE = ("127.0.0.1", 0)
# sshd's error code if its configuration forbids forwarding (RFC 4254, 5.1).
PROHIBITED = 1
# A dummy SSLContext that makes `start_tls` skip TLS. Clients pass it when they connect directly to
# an app server, which expects plain HTTP even if the site's URL starts with https://.
#
# The dummy also keeps httpx from creating a default context. Loading the CA certificates for a
# default context takes longer than all of a test visitor's requests.
NO_TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)


class ForwardedStream(httpcore.NetworkStream):
    """An SSH channel as a stream for httpcore."""

    def __init__(self, channel: Channel) -> None:
        self._channel = channel

    def read(self, max_bytes: int, timeout: float | None = None) -> bytes:
        self._channel.settimeout(timeout)
        try:
            return self._channel.recv(max_bytes)
        except TimeoutError as error:
            raise httpcore.ReadTimeout(str(error)) from None
        except (OSError, SSHException) as error:
            raise httpcore.ReadError(str(error)) from None

    def write(self, buffer: bytes, timeout: float | None = None) -> None:
        self._channel.settimeout(timeout)
        try:
            self._channel.sendall(buffer)
        except TimeoutError as error:
            raise httpcore.WriteTimeout(str(error)) from None
        except (OSError, SSHException) as error:
            raise httpcore.WriteError(str(error)) from None

    def start_tls(
        self,
        ssl_context: ssl.SSLContext,
        server_hostname: str | None = None,
        timeout: float | None = None,
    ) -> httpcore.NetworkStream:
        """Start TLS on the channel. If `ssl_context` is NO_TLS, return the stream unchanged."""
        if ssl_context is NO_TLS:
            return self
        try:
            # Use httpcore's TLSinTLSStream, because the ssl module's sockets need a real socket's
            # file descriptor, which an SSH channel doesn't have.
            channel = cast(socket, self._channel)
            return TLSinTLSStream(channel, ssl_context, server_hostname, timeout)
        except (OSError, SSHException) as error:
            self.close()
            raise httpcore.ConnectError(str(error)) from None

    def close(self) -> None:
        """Close the channel, but leave the SSH connection open."""
        self._channel.close()

    def get_extra_info(self, info: str) -> Any:
        """Support "is_readable", with which httpcore detects that an idle connection was closed."""
        channel = self._channel
        return channel.closed or channel.recv_ready() if info == "is_readable" else None


class Forwarding(httpcore.NetworkBackend):
    """An httpcore backend that tunnels each connection through SSH to `address` and `port`.

    The host and port in the request's URL are ignored.
    """

    def __init__(
        self, transport: Transport, address: str, port: int, begins_with: bytes = b""
    ) -> None:
        self._transport, self._destination = transport, (address, port)
        self._begins_with = begins_with

    def connect_tcp(
        self,
        host: str,
        port: int,
        timeout: float | None = None,
        local_address: str | None = None,
        socket_options: Iterable[Any] | None = None,
    ) -> httpcore.NetworkStream:
        try:
            channel = self._transport.open_channel(
                "direct-tcpip", self._destination, NOWHERE, timeout=timeout
            )
        except ChannelException as error:
            raise httpcore.ConnectError(_channel_error_message(error)) from None
        except (OSError, EOFError, SSHException) as error:
            raise httpcore.ConnectError(str(error)) from None
        stream = ForwardedStream(channel)
        if self._begins_with:
            stream.write(self._begins_with, timeout)
        return stream


def forwarding_refusal(transport: Transport, address: str, port: int) -> str | None:
    """Return an error message if sshd forbids forwarding to an address; None otherwise."""
    try:
        transport.open_channel("direct-tcpip", (address, port), NOWHERE).close()
    except ChannelException as error:
        return _channel_error_message(error) if error.code == PROHIBITED else None
    return None


def _channel_error_message(error: ChannelException) -> str:
    if error.code == PROHIBITED:
        return (
            "sshd forbids port forwarding to it: set AllowTcpForwarding local for this user, and "
            "no PermitOpen that excludes it"
        )
    return "nothing listens there"
