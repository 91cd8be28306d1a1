"""Probes backends for the hold service, which delays requests while their JVM restarts."""

import socket
from collections.abc import Set
from contextlib import suppress

from roles.agent.hold.backends import host_and_port
from roles.agent.hold.choosing import ANY
from roles.agent.limits import PROBE_SECONDS, QUEUE_SECONDS, UNREACHABLE_SECONDS
from roles.agent.machine.clock import Clock


class Probes:
    """Checks whether backends accept connections.

    A probe of an unreachable address blocks the whole hold service until the probe times out. To
    avoid repeated stalls, such an address is then reported as closed for UNREACHABLE_SECONDS
    without being probed again.
    """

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


class Queues:
    """Paces the release of waiting requests, so that a backend's accept queue doesn't overflow.

    A full queue drops connections, and nginx would then consider the backend dead. So requests are
    released in batches.

    With each batch, this class opens an extra connection to the backend, called the marker, and
    half-closes it without sending data. When the backend accepts the marker, it reads end-of-file
    and closes the connection. The queue is first in, first out, so all earlier connections have
    been accepted by then. The next batch can then be released.
    """

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._marks: dict[str, tuple[socket.socket, float]] = {}

    def with_room(self, addresses: Set[str]) -> set[str]:
        """Given the addresses that requests are waiting for, return those ready for a batch."""
        for address in self._marks.keys() - addresses:
            self._marks.pop(address)[0].close()
        return {each for each in addresses if each == ANY or self._has_room(each)}

    def _has_room(self, address: str) -> bool:
        if address in self._marks:
            marker, since = self._marks[address]
            if _is_waiting(marker):
                # If the marker is still open after QUEUE_SECONDS, the backend may be hung or
                # unreachable. Release the requests anyway, and let nginx handle the failure.
                return abs(self._clock.now() - since) > QUEUE_SECONDS
            self._marks.pop(address)[0].close()
        with suppress(OSError):
            marker = socket.socket(socket.AF_INET6 if address.startswith("[") else socket.AF_INET)
            self._marks[address] = marker, self._clock.now()
            marker.setblocking(False)
            marker.connect_ex(host_and_port(address))
            _half_close_if_connected(marker)
        return True


def _half_close_if_connected(marker: socket.socket) -> None:
    with suppress(OSError):
        marker.getpeername()
        marker.shutdown(socket.SHUT_WR)


def _is_waiting(marker: socket.socket) -> bool:
    _half_close_if_connected(marker)
    try:
        marker.recv(1)
    except OSError as error:
        return isinstance(error, BlockingIOError)
    return False
