"""Ends the hold.pl of an earlier kit, which doesn't notice that it has been replaced."""

import os
import signal
from contextlib import suppress

from roles.agent.limits import HOLD_REST_SECONDS
from roles.agent.machine.machine import Machine


class EarlierService:
    """The process that had the socket before. It still answers the requests that it holds."""

    def __init__(self, machine: Machine, process: int, socket_file: str) -> None:
        self._machine, self._process, self._socket_file = machine, process, socket_file
        self._last_look = machine.clock.now()
        self.is_running = self._is_there()

    def end_if_idle(self) -> None:
        now = self._machine.clock.now()
        if not self.is_running or abs(now - self._last_look) < HOLD_REST_SECONDS:
            return
        self._last_look, self.is_running = now, self._is_there()
        # The kernel lists its listener and its connections; later ones were bound to another name.
        sockets = self._machine.files.text("/proc/net/unix").count(f" {self._socket_file}\n")
        if self.is_running and sockets <= 1:
            with suppress(ProcessLookupError):
                os.kill(self._process, signal.SIGTERM)

    def _is_there(self) -> bool:
        return self._socket_file in self._machine.processes.arguments(self._process)
