"""Stops hold.pl, which previous kit versions used to delay requests during a restart.

During a kit upgrade, the replacement service (services/hold.py) takes over the path of hold.pl's
Unix socket. hold.pl would keep running forever, so the new service stops it with this module.
"""

import os
import signal
from contextlib import suppress

from roles.agent.limits import HOLD_IDLE_POLL_SECONDS
from roles.agent.machine.machine import Machine


class PerlHoldProcess:
    """The hold.pl process, which may be stopped only after it has responded to all requests."""

    def __init__(self, machine: Machine, process: int, socket_file: str) -> None:
        self._machine, self._process, self._socket_file = machine, process, socket_file
        self._last_look = machine.clock.now()
        self.is_running = self._is_there()

    def end_if_idle(self) -> None:
        now = self._machine.clock.now()
        if not self.is_running or abs(now - self._last_look) < HOLD_IDLE_POLL_SECONDS:
            return
        self._last_look, self.is_running = now, self._is_there()
        # hold.pl is idle if its listening socket is the only socket that it has left.
        # /proc/net/unix has one line for the listening socket, and one line for each connection.
        #
        # The replacement service listens at the same path, but its sockets don't affect the count.
        # /proc/net/unix lists them as "<path>.new", the name that the service originally bound.
        sockets = self._machine.files.text("/proc/net/unix").count(f" {self._socket_file}\n")
        if self.is_running and sockets <= 1:
            with suppress(ProcessLookupError):
                os.kill(self._process, signal.SIGTERM)

    def _is_there(self) -> bool:
        return self._socket_file in self._machine.processes.arguments(self._process)
