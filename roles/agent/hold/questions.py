"""The Unix socket server that lets nginx delay visitors' requests while a backend restarts.

nginx queries this server for the address to which it should send a visitor's request. The visitor
waits until the server responds, with the address in the header X-Backend.

The query is GET /ID, where ID identifies the visitor's backend. If nginx could not connect to that
backend, the query is GET /ID/failed.

A query normally contains no data from the visitor's request. After an nginx reload, however, an old
worker may derive the wrong ID from its outdated configuration. Such a worker adds the visitor's
Cookie header to the query, so that choosing.py can find the right backend.
"""

import os
import re
import selectors
import socket
from collections.abc import Callable
from contextlib import suppress

from roles.agent.hold.choosing import RoutingQuery
from roles.agent.hold.probes import Queues
from roles.agent.limits import HOLD_IDLE_POLL_SECONDS, HOLD_POLL_SECONDS, RELEASED_AT_ONCE
from roles.agent.machine.clock import Clock

REQUEST = re.compile(rb"(?:GET /)?(\w*)(/failed)?")
COOKIES = re.compile(rb"\r\nCookie: ([^\r]*)")
BACKLOG = 4096
LONGEST_REQUEST = 65536


class RoutingQueryServer:
    """Receives nginx's queries, and keeps each connection open until a backend is chosen."""

    def __init__(self, listener: socket.socket, clock: Clock) -> None:
        self._listener, self._clock = listener, clock
        self._selector = selectors.DefaultSelector()
        self._selector.register(listener, selectors.EVENT_READ, listener)
        self._received: dict[socket.socket, bytes] = {}
        self._new: dict[socket.socket, RoutingQuery] = {}
        self._waiting: dict[socket.socket, RoutingQuery] = {}
        self._queues, self._last_release = Queues(clock), 0.0

    def are_open(self) -> bool:
        return bool(self._received)

    def receive(self) -> None:
        """Accept and read nginx's connections. Blocks for at most one polling interval."""
        seconds = HOLD_POLL_SECONDS if self._waiting else HOLD_IDLE_POLL_SECONDS
        for key, _ in self._selector.select(seconds):
            if key.data is self._listener:
                self._accept()
            else:
                self._read(key.data)

    def answer(self, address_for: Callable[[RoutingQuery], str | None]) -> None:
        """Respond to each query for which `address_for` returns an address.

        Queries that had to wait get their responses in small batches, oldest first.
        """
        now = self._clock.now()
        # Release at most one batch per polling interval. abs() keeps the requests from stalling if
        # the system clock is set back.
        if abs(now - self._last_release) >= HOLD_POLL_SECONDS:
            self._last_release = now
            self._release(address_for)
        for connection, query in list(self._new.items()):
            if (address := address_for(query)) is None:
                self._waiting[connection] = self._new.pop(connection)
            else:
                self._send(connection, address)

    def _release(self, address_for: Callable[[RoutingQuery], str | None]) -> None:
        addresses = {query: address_for(query) for query in set(self._waiting.values())}
        with_room = self._queues.with_room({a for a in addresses.values() if a is not None})
        releasable = [
            (connection, address)
            for connection, query in self._waiting.items()
            if (address := addresses[query]) in with_room
        ]
        for connection, address in releasable[:RELEASED_AT_ONCE]:
            self._send(connection, address)

    def _accept(self) -> None:
        # accept() raises when no connection is pending, or when file descriptors run out.
        with suppress(OSError):
            while True:
                connection, _ = self._listener.accept()
                connection.setblocking(False)
                self._received[connection] = b""
                self._selector.register(connection, selectors.EVENT_READ, connection)

    def _read(self, connection: socket.socket) -> None:
        chunk = b""
        with suppress(OSError):
            chunk = connection.recv(LONGEST_REQUEST)
        request = self._received[connection] = self._received[connection] + chunk
        if not chunk or len(request) > LONGEST_REQUEST:
            self._hang_up(connection)
        elif request.endswith(b"\r\n\r\n") and (found := REQUEST.match(request)):
            cookies = b"".join(COOKIES.findall(request)).decode("latin-1")
            self._new[connection] = RoutingQuery(found[1].decode(), bool(found[2]), cookies)

    def _send(self, connection: socket.socket, address: str) -> None:
        with suppress(OSError):
            connection.send(f"HTTP/1.0 204 No Content\r\nX-Backend: {address}\r\n\r\n".encode())
        self._hang_up(connection)

    def _hang_up(self, connection: socket.socket) -> None:
        for each in (self._received, self._new, self._waiting):
            each.pop(connection, None)
        self._selector.unregister(connection)
        connection.close()


def listen(path: str) -> socket.socket:
    """Listen on a Unix socket, replacing any existing one atomically so that no connect fails."""
    listener, new = socket.socket(socket.AF_UNIX), f"{path}.new"
    with suppress(FileNotFoundError):
        os.unlink(new)
    listener.bind(new)
    listener.listen(BACKLOG)
    listener.setblocking(False)
    os.chmod(new, 0o666)
    os.replace(new, path)
    return listener
