"""Hold many connections to a site open, and send little or nothing over them."""

import resource
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from itertools import cycle, islice
from socket import create_connection, socket

SECONDS = 10
HEADERS_END = b"\r\n\r\n"
# nginx answers this request itself, without the app.
REQUEST = b"HEAD /actuator/metrics HTTP/1.1\r\nHost: site\r\n\r\n"
# Requests that stop within the headers, and within the body.
HALF_A_HEAD = b"GET /image HTTP/1.1\r\nHost: site\r\nX-Slow: "
HALF_A_BODY = (
    b"POST /image HTTP/1.1\r\nHost: site\r\nContent-Type: multipart/form-data; boundary=x\r\n"
    b"Content-Length: 100000\r\n\r\n--x\r\n"
)


@dataclass(frozen=True)
class Held:
    """Open connections to a site; the site may close them."""

    lines: list[socket]

    def ask(self) -> int:
        """Send a request over each connection in turn, and return the number of responses."""
        return sum(map(_is_answered, self.lines))

    def statuses(self) -> Counter[str]:
        """Count the statuses of the responses received so far, without sending a request."""
        found = Counter[str]()
        for line in self.lines:
            line.setblocking(False)
            with suppress(OSError):
                found[line.recv(4096)[9:12].decode()] += 1
        return found


@contextmanager
def held(address: str, count: int, sources: Sequence[str], sending: bytes = b"") -> Iterator[Held]:
    """Open connections one by one, from these source addresses in turn, and hold them.

    Each one sends `sending`, or else a whole request: nginx would soon close a silent connection.
    """
    with _raised_file_limit(), ExitStack() as stack:
        lines = list[socket]()
        for source in islice(cycle(sources), count):
            line = stack.enter_context(create_connection((address, 80), SECONDS, (source, 0)))
            lines.append(line)
            if sending:
                line.sendall(sending)
            else:
                assert _is_answered(line)
        yield Held(lines)


@contextmanager
def _raised_file_limit() -> Iterator[None]:
    """Raise this process's limit of open files to its maximum; each connection needs one."""
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))


def _is_answered(line: socket) -> bool:
    response = b""
    with suppress(OSError):
        line.sendall(REQUEST)
        while not response.endswith(HEADERS_END) and (data := line.recv(4096)):
            response += data
    return response.endswith(HEADERS_END)
