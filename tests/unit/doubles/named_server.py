"""A fake HTTPS server on loopback, which records what each client sends, and its address."""

import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from socketserver import StreamRequestHandler, ThreadingTCPServer

import trustme

ANSWER = b"HTTP/1.1 200 OK\r\nContent-Length: 5\r\nConnection: close\r\n\r\nhello"


@dataclass
class Received:
    """The data from a client: the line before TLS, the host name in SNI, the request's header."""

    source: str
    first: bytes = b""
    name: str | None = None
    head: list[bytes] = field(default_factory=list)


class NamedServer(ThreadingTCPServer):
    """A server that records its connections; with `first_line`, it expects a line before TLS."""

    daemon_threads = True

    def __init__(self, certificate: trustme.LeafCert, first_line: bool) -> None:
        super().__init__(("127.0.0.1", 0), _Visit)
        self.first_line, self.visits = first_line, list[Received]()
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        certificate.configure_cert(self.context)
        self.port: int = self.server_address[1]


class _Visit(StreamRequestHandler):
    server: NamedServer
    # A buffer would take bytes of the TLS handshake along with the first line.
    rbufsize = 0

    def handle(self) -> None:
        said = Received(self.client_address[0])
        self.server.visits.append(said)
        if self.server.first_line:
            said.first = self.rfile.readline()

        def keep(_line: object, name: str | None, _context: object) -> None:
            said.name = name

        self.server.context.set_servername_callback(keep)
        try:
            with self.server.context.wrap_socket(self.request, server_side=True) as line:
                while not b"".join(said.head).endswith(b"\r\n\r\n"):
                    if not (received := line.recv(4096)):
                        # The client only wanted the certificate.
                        return
                    said.head.append(received)
                line.sendall(ANSWER)
        except ssl.SSLError:
            # The client doesn't trust the certificate, and has closed the connection.
            return


@contextmanager
def named_server(certificate: trustme.LeafCert, first_line: bool = False) -> Iterator[NamedServer]:
    with NamedServer(certificate, first_line) as server:
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()
