"""Finds out whether backends accept connections."""

import socket

from roles.agent.hold.backends import host_and_port
from roles.agent.limits import PROBE_SECONDS, UNREACHABLE_SECONDS
from roles.agent.machine.clock import Clock


class Probes:
    """All requests wait for a probe, so a host that doesn't answer is left alone for a while."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._unreachable_until: dict[str, float] = {}

    def is_open(self, address: str) -> bool:
        if self._clock.now() < self._unreachable_until.get(address, 0):
            return False
        try:
            socket.create_connection(host_and_port(address), PROBE_SECONDS).close()
        except ConnectionRefusedError:
            return False
        except OSError:
            self._unreachable_until[address] = self._clock.now() + UNREACHABLE_SECONDS
            return False
        return True
