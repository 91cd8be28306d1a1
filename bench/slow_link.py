"""Relays standard input and output to a TCP port, with a delay in each direction.

It serves as ssh's ProxyCommand: python slow_link.py HOST PORT ROUND_TRIP_SECONDS
"""

import os
import socket
import sys
from collections.abc import Callable
from functools import partial
from queue import SimpleQueue
from threading import Thread
from time import monotonic, sleep

CHUNK_BYTES = 1 << 16


def relay(read: Callable[[], bytes], write: Callable[[bytes], object], delay: float) -> None:
    """Write each chunk `delay` seconds after its arrival, until the input ends."""
    chunks = SimpleQueue[tuple[float, bytes]]()

    def receive() -> None:
        try:
            for chunk in iter(read, b""):
                chunks.put((monotonic() + delay, chunk))
        finally:
            chunks.put((0, b""))

    # Reading goes on meanwhile, so that the delays of successive chunks don't add up.
    Thread(target=receive, daemon=True).start()
    for due, chunk in iter(chunks.get, (0, b"")):
        sleep(max(0, due - monotonic()))
        write(chunk)


def _print(chunk: bytes) -> None:
    sys.stdout.buffer.write(chunk)
    sys.stdout.buffer.flush()


def main(host: str, port: int, round_trip: float) -> None:
    # TCP's own handshake.
    sleep(round_trip)
    with socket.create_connection((host, port)) as connection:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

        def send() -> None:
            relay(partial(os.read, 0, CHUNK_BYTES), connection.sendall, round_trip / 2)
            connection.shutdown(socket.SHUT_WR)

        Thread(target=send, daemon=True).start()
        relay(partial(connection.recv, CHUNK_BYTES), _print, round_trip / 2)


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]), float(sys.argv[3]))
