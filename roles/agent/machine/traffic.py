"""Detects traffic on a port with `ss -E`, which reports each TCP connection when it closes."""

import re
import subprocess
from os import set_blocking

from roles.agent.machine.clock import Clock

LOOPBACK = re.compile(rb"127\.0\.0\.1[]:]|\[::1]")


class Traffic:
    """Measures how long TCP ports have been idle.

    The first call of `idle_seconds` for a port starts an `ss` process that monitors the port.
    `stop` ends all of these processes.
    """

    def __init__(self, clock: Clock, counts_loopback: bool) -> None:
        self._clock, self._counts_loopback = clock, counts_loopback
        self._watchers: dict[int, subprocess.Popen[bytes]] = {}
        self._last_request: dict[int, float] = {}

    def idle_seconds(self, port: int) -> float:
        """Return the seconds since a connection to the port last closed.

        Call this method every few seconds. `ss` prints no timestamps, so a connection that closed
        at any time since the previous call counts as having closed just now. After a long gap
        between calls, the result can therefore be much too low.
        """
        watcher = self._watchers.get(port)
        if watcher is None or watcher.poll() is not None:
            # The port may have had requests while it wasn't monitored, so reset the idle time.
            self._watchers[port] = _watch(port)
            self._last_request[port] = self._clock.now()
        elif self._has_closed_connections(watcher):
            self._last_request[port] = self._clock.now()
        return self._clock.now() - self._last_request[port]

    def stop(self) -> None:
        while self._watchers:
            with self._watchers.popitem()[1] as watcher:
                watcher.kill()

    def _has_closed_connections(self, watcher: "subprocess.Popen[bytes]") -> bool:
        connections = (watcher.stdout and watcher.stdout.read()) or b""
        return any(
            self._counts_loopback or not LOOPBACK.search(each) for each in connections.splitlines()
        )


def _watch(port: int) -> "subprocess.Popen[bytes]":
    command = ["stdbuf", "-oL", "ss", "-HEtn", f"sport = :{port}"]
    watcher = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    if watcher.stdout:
        set_blocking(watcher.stdout.fileno(), False)
    return watcher
