"""Starts the shell for a host's next script ahead of time, which saves two SSH round trips.

A script otherwise takes three: to open a session, to start the shell, and to send the script.
"""

from collections import defaultdict, deque
from collections.abc import Mapping
from contextlib import suppress

import gevent
from gevent import Greenlet
from paramiko import Channel, ChannelFile, SSHClient, SSHException
from paramiko.channel import ChannelStderrFile, ChannelStdinFile

from roles.engine.scripts import SCRIPT_SHELL

# Running and spare shells together, so that spares need no more sessions than two scripts do.
SHELLS = 2
# A script that is sent during a network outage runs late, when the kit may have given up on it.
# A script therefore goes to a spare shell only if the host has answered within these seconds.
SPARE_SECONDS = 5
CONNECTION_ERRORS = (OSError, EOFError, SSHException)


class ClientWithSpareShells(SSHClient):
    """An SSH client that prepares shells for further scripts whenever a script has succeeded."""

    def __init__(self) -> None:
        super().__init__()
        self._spares = defaultdict[str, deque["Greenlet[..., Channel | None]"]](deque)
        self._running = 0
        self._keeps_spares = True

    def stop_keeping_spares(self) -> None:
        self._keeps_spares = False
        for command, spares in list(self._spares.items()):
            for spare in list(spares):
                self._end_if_unused(spare, command)

    def exec_command(
        self,
        command: str,
        bufsize: int = -1,
        timeout: float | None = None,
        get_pty: bool = False,
        environment: Mapping[str, str] | None = None,
    ) -> tuple[ChannelStdinFile, ChannelFile, ChannelStderrFile]:
        if SCRIPT_SHELL not in command or get_pty:
            return super().exec_command(command, bufsize, timeout, get_pty, environment)
        self._running += 1
        try:
            shell = self._take_spare(command) or self._start(command)
        except BaseException:
            self._running -= 1
            raise
        gevent.spawn(self._replace_when_done, shell, command)
        return shell.makefile_stdin("wb"), shell.makefile("r"), shell.makefile_stderr("r")

    def _start(self, command: str) -> Channel:
        transport = self.get_transport()
        if not transport:
            raise SSHException("the connection is closed")
        shell = transport.open_session()
        shell.exec_command(command)
        return shell

    def _start_spare(self, command: str) -> Channel | None:
        """Return None after an error. The next script then meets that error, and reports it."""
        with suppress(*CONNECTION_ERRORS):
            return self._start(command)
        return None

    def _take_spare(self, command: str) -> Channel | None:
        spares = self._spares[command]
        while spares:
            shell = spares.popleft().get()
            if shell and not shell.exit_status_ready():
                return shell
        return None

    def _replace_when_done(self, shell: Channel, command: str) -> None:
        status = shell.recv_exit_status()
        self._running -= 1
        spares = self._spares[command]
        # After a failure, sudo or the connection may be at fault, and a spare would fail too.
        while status == 0 and self._keeps_spares and self._running + len(spares) < SHELLS:
            spares.append(gevent.spawn(self._start_spare, command))
            gevent.spawn_later(SPARE_SECONDS, self._end_if_unused, spares[-1], command)

    def _end_if_unused(self, spare: "Greenlet[..., Channel | None]", command: str) -> None:
        if spare in self._spares[command]:
            self._spares[command].remove(spare)
            if shell := spare.get():
                with suppress(*CONNECTION_ERRORS):
                    shell.close()
