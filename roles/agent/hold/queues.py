"""Finds out whether a backend has taken the last group of released requests from its queue.

A full queue drops connections, and nginx would take the backend for dead. So an empty connection
joins the queue with each group, and the next group leaves when the backend has closed it.
"""

import socket
from collections.abc import Set
from contextlib import suppress

from roles.agent.hold.backends import host_and_port
from roles.agent.hold.choosing import ANY
from roles.agent.limits import QUEUE_SECONDS
from roles.agent.machine.clock import Clock


class Queues:
    """The empty connections, with the time at which each was opened."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._marks: dict[str, tuple[socket.socket, float]] = {}

    def with_room(self, addresses: Set[str]) -> set[str]:
        """Return those that get a group now, of all for which requests wait."""
        for address in self._marks.keys() - addresses:
            self._marks.pop(address)[0].close()
        return {each for each in addresses if each == ANY or self._has_room(each)}

    def _has_room(self, address: str) -> bool:
        if address in self._marks:
            mark, since = self._marks[address]
            if _is_waiting(mark):
                # nginx deals with a backend that hangs or has disappeared.
                return abs(self._clock.now() - since) > QUEUE_SECONDS
            self._marks.pop(address)[0].close()
        with suppress(OSError):
            mark = socket.socket(socket.AF_INET6 if address.startswith("[") else socket.AF_INET)
            self._marks[address] = mark, self._clock.now()
            mark.setblocking(False)
            mark.connect_ex(host_and_port(address))
            _end_if_connected(mark)
        return True


def _end_if_connected(mark: socket.socket) -> None:
    with suppress(OSError):
        mark.getpeername()
        mark.shutdown(socket.SHUT_WR)


def _is_waiting(mark: socket.socket) -> bool:
    _end_if_connected(mark)
    try:
        mark.recv(1)
    except OSError as error:
        return isinstance(error, BlockingIOError)
    return False
