"""Hold thousands of connections open, and send little or nothing over them."""

import resource
import select
import ssl
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from itertools import cycle, islice
from socket import create_connection, socket

SECONDS = 10
# The most connections of a test. More would prove nothing else, and this machine can handle them.
MOST_CONNECTIONS = 10_000
HEADERS_END = b"\r\n\r\n"
# nginx answers this request itself, without the app.
REQUEST = "HEAD /actuator/metrics HTTP/1.1\r\nHost: {host}\r\n\r\n"
# Requests that stop within the headers, which continue byte by byte, and within the body.
HALF_A_HEAD = "GET /image HTTP/1.1\r\nHost: {host}\r\nX-Slow: "
HALF_A_BODY = (
    "POST /image HTTP/1.1\r\nHost: {host}\r\nContent-Type: multipart/form-data; boundary=x\r\n"
    "Content-Length: 100000\r\n\r\n--x\r\n"
)


@dataclass(frozen=True)
class Door:
    """The address and port of a site; `host` is its name in requests, and `context` enables TLS."""

    address: str
    port: int
    host: str = "site"
    context: ssl.SSLContext | None = None

    def enter(self, source: str) -> socket:
        """Open a connection from an address of this machine."""
        line = create_connection((self.address, self.port), SECONDS, (source, 0))
        if self.context is None:
            return line
        return self.context.wrap_socket(line, server_hostname=self.host)


@dataclass(frozen=True)
class Held:
    """Open connections to a site; the site may close them."""

    door: Door
    lines: list[socket]

    def send(self, text: str) -> None:
        """Send a text over each connection, except those that the site has closed."""
        for line in self.lines:
            self._send(line, text)

    def ask(self) -> int:
        """Send a request over each connection in turn, and return the number of responses."""
        request = REQUEST.format(host=self.door.host).encode()
        return sum(_is_answered(line, request) for line in self.lines)

    def closed(self) -> list[int]:
        """Return the positions of the connections that the site has closed."""
        polling = select.poll()
        positions = {line.fileno(): position for position, line in enumerate(self.lines)}
        for file in positions:
            polling.register(file, select.POLLRDHUP)
        return [positions[file] for file, _ in polling.poll(0)]

    def come_again(self, source: str, text: str) -> int:
        """Reopen the closed connections and send a text over them; return their number."""
        closed = self.closed()
        for position in closed:
            self.lines[position].close()
            self.lines[position] = self.door.enter(source)
            self._send(self.lines[position], text)
        return len(closed)

    def statuses(self) -> Counter[str]:
        """Count the statuses of the responses received so far, without sending a request."""
        found = Counter[str]()
        for line in self.lines:
            line.setblocking(False)
            with suppress(OSError):
                found[line.recv(4096)[9:12].decode()] += 1
            line.settimeout(SECONDS)
        return found

    def _send(self, line: socket, text: str) -> None:
        with suppress(OSError):
            line.sendall(text.format(host=self.door.host).encode())


@contextmanager
def held(
    door: Door, count: int, sources: Sequence[str], asking: bool = False, sending: str = ""
) -> Iterator[Held]:
    """Open connections one by one, from these source addresses in turn, and hold them.

    With `asking`, each one sends a request at once, and with `sending` that text: nginx would
    close silent connections before all of them are open.
    """
    assert count <= MOST_CONNECTIONS
    with _raised_file_limit():
        lines = list[socket]()
        try:
            for source in islice(cycle(sources), count):
                lines.append(door.enter(source))
                if asking:
                    Held(door, lines[-1:]).ask()
                elif sending:
                    Held(door, lines[-1:]).send(sending)
            yield Held(door, lines)
        finally:
            for line in lines:
                line.close()


@contextmanager
def _raised_file_limit() -> Iterator[None]:
    """Raise this process's limit of open files to its maximum; each connection needs one."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))


def _is_answered(line: socket, request: bytes) -> bool:
    response = b""
    with suppress(OSError):
        line.sendall(request)
        while not response.endswith(HEADERS_END) and (data := line.recv(4096)):
            response += data
    return response.endswith(HEADERS_END)
