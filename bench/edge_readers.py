"""Simultaneous visitors who read slowly, as on a mobile network."""

import asyncio
import socket
from collections.abc import AsyncIterator, Iterator
from contextlib import contextmanager
from multiprocessing import Event, Process, Value
from urllib.parse import urlsplit

from tenacity import RetryError, Retrying, retry_if_result, stop_after_delay, wait_fixed

from bench.measure import MeasurementError

# A larger buffer would let the kernel read ahead of the visitor.
RECEIVE_BUFFER = 32_768
PIECES_A_SECOND = 2
START_SECONDS = 90


@contextmanager
def slow_readers(url: str, count: int, bytes_a_second: int) -> Iterator[None]:
    """Let several visitors download a URL repeatedly, each at `bytes_a_second`.

    The block runs once all downloads have started. Raises MeasurementError if some don't start.
    """
    parts = urlsplit(url)
    headers = f"GET {parts.path}?{parts.query} HTTP/1.1\r\nHost: {parts.netloc}\r\n"
    readers = _Readers(
        (parts.hostname or "", parts.port or 80),
        f"{headers}Connection: close\r\n\r\n".encode(),
        bytes_a_second // PIECES_A_SECOND,
    )
    # In a thread, the readers would delay the measurement, which needs Python's global lock too.
    process = Process(target=readers.run, args=[count], daemon=True)
    process.start()
    try:
        waiting = Retrying(
            retry=retry_if_result(lambda started: started < count),
            stop=stop_after_delay(START_SECONDS),
            wait=wait_fixed(0.1),
        )
        try:
            waiting(lambda: readers.started.value)
        except RetryError:
            raise MeasurementError(
                f"Only {readers.started.value} of {count} slow readers of {url} started within "
                f"{START_SECONDS} s."
            ) from None
        yield
    finally:
        readers.ended.set()
        process.join()


class _Readers:
    def __init__(self, peer: tuple[str, int], request: bytes, piece: int) -> None:
        self._peer, self._request, self._piece = peer, request, piece
        self.started, self.ended = Value("i", 0), Event()

    def run(self, count: int) -> None:
        asyncio.run(self._read(count))

    async def _read(self, count: int) -> None:
        await asyncio.gather(*(self._reader() for _ in range(count)))

    async def _reader(self) -> None:
        counted = False
        while not self.ended.is_set():
            try:
                async for _ in self._answer():
                    self.started.value += not counted
                    counted = True
            except OSError:
                # Reconnect after an interruption. slow_readers reports readers that never start.
                await asyncio.sleep(1 / PIECES_A_SECOND)

    async def _answer(self) -> AsyncIterator[bytes]:
        loop = asyncio.get_running_loop()
        with socket.socket() as connection:
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, RECEIVE_BUFFER)
            connection.setblocking(False)
            await loop.sock_connect(connection, self._peer)
            await loop.sock_sendall(connection, self._request)
            while not self.ended.is_set():
                piece = await loop.sock_recv(connection, self._piece)
                if not piece:
                    return
                yield piece
                await asyncio.sleep(1 / PIECES_A_SECOND)
