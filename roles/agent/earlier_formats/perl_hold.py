"""Stops hold.pl, with which previous kit versions delayed requests during a restart.

Unlike services/hold.py, hold.pl does not exit when a new process takes over its socket.
"""

import os
import signal
from contextlib import suppress

from roles.agent.limits import HOLD_IDLE_POLL_SECONDS
from roles.agent.machine.machine import Machine


class EarlierService:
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
        # Count the sockets of hold.pl. /proc/net/unix lists each socket under the path that it was
        # originally bound to. services/hold.py binds to a temporary path and then renames the file,
        # so all entries with the final path belong to hold.pl. A single entry is just the listening
        # socket, which means that hold.pl has no connections.
        sockets = self._machine.files.text("/proc/net/unix").count(f" {self._socket_file}\n")
        if self.is_running and sockets <= 1:
            with suppress(ProcessLookupError):
                os.kill(self._process, signal.SIGTERM)

    def _is_there(self) -> bool:
        return self._socket_file in self._machine.processes.arguments(self._process)
