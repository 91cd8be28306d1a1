"""Opens the byte stream to a host's sshd, over TCP or through a ProxyJump or ProxyCommand."""

import atexit
import os
import select
import socket
import subprocess
import time
from tempfile import TemporaryFile
from typing import Any

from paramiko import Channel, SSHException, Transport

from roles.engine.ssh.prompts import ssh_environment
from roles.engine.ssh.route import SshRoute

# The proxy command must ignore signals. Ctrl-C reaches the whole process group, but the kit still
# needs its connections afterwards to release the deploy lock.
IGNORING_SIGNALS = ("sh", "-c", 'trap "" INT TERM HUP; exec "$@"', "sh")
# How long to wait for sshd to allow another session, and the pause between two attempts.
SESSION_WAIT_SECONDS, SESSION_POLL_SECONDS = 5, 0.05


class ProxyError(OSError):
    """The proxy command could not reach the host. The message is the command's error output."""


def open_socket(route: SshRoute, seconds: float) -> socket.socket:
    if not route.proxy_command:
        return socket.create_connection((route.address, route.port), seconds)
    # Connect the proxy command through a socket pair instead of using paramiko's ProxyCommand
    # class. That class ignores short writes to its pipe, which corrupts uploads.
    connection, other_end = socket.socketpair()
    with other_end, TemporaryFile("a+", errors="replace") as errors:
        # Make the socket blocking, as the proxy command expects. gevent's sockets are non-blocking.
        os.set_blocking(other_end.fileno(), True)
        shell = os.environ.get("SHELL") or "sh"
        process = subprocess.Popen(
            [*IGNORING_SIGNALS, shell, "-c", f"exec {route.proxy_command}"],
            stdin=other_end.fileno(),
            stdout=other_end.fileno(),
            stderr=errors,
            env=ssh_environment(),
        )
        atexit.register(process.kill)
        other_end.close()
        # Wait for the first byte from sshd. The timeout is `seconds` for the target host, plus
        # `seconds` for each jump host.
        #
        # Count one-second polls instead of elapsed time, so that typing a jump host's password
        # can't cause a timeout. ssh passes its password prompt to this process (see prompts.py).
        # Reading the password from the terminal blocks all gevent greenlets, including this loop.
        hop_count = 2 + route.option("proxyjump").count(",")
        is_ready = any(
            select.select([connection], [], [], 1)[0] for _ in range(int(hop_count * seconds))
        )
        if is_ready and connection.recv(1, socket.MSG_PEEK):
            return connection
        connection.close()
        process.kill()
        process.wait()
        errors.seek(0)
        # Remove the rows of @ signs that ssh prints around some warnings.
        message = " ".join(word for word in errors.read().split() if word.strip("@"))
        reason = "the proxy command has ended" if is_ready else "no answer in time"
        raise ProxyError(message or reason)


class PatientTransport(Transport):
    """Asks again for a refused session, because sshd counts an ended one a moment longer."""

    def open_session(self, *arguments: Any, **options: Any) -> Channel:
        deadline = time.monotonic() + SESSION_WAIT_SECONDS
        while True:
            try:
                return super().open_session(*arguments, **options)
            # Of two refusals at the same time, paramiko raises only one as a ChannelException.
            except SSHException:
                if not self.is_active() or time.monotonic() >= deadline:
                    raise
            time.sleep(SESSION_POLL_SECONDS)


def nodelay_transport(connection: socket.socket, **options: Any) -> Transport:
    """Return a paramiko transport that sends small packets at once (TCP_NODELAY).

    With Nagle's algorithm, paramiko's default, a small command takes 54 ms instead of 4.5 ms.
    """
    if getattr(connection, "family", None) in (socket.AF_INET, socket.AF_INET6):
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return PatientTransport(connection, **options)
