"""Runs an SMTP server on this machine that accepts all mail, and discards it."""

from collections.abc import Iterator
from contextlib import contextmanager, suppress
from socketserver import StreamRequestHandler, ThreadingTCPServer
from threading import Thread

from session_cluster.commands.check.processes import LOOPBACK


class _Discarding(StreamRequestHandler):
    """Offers no SMTP extension, so that the app starts no TLS and sends no password."""

    def handle(self) -> None:
        with suppress(ConnectionError):
            self.wfile.write(b"220 session-cluster check\r\n")
            for line in self.rfile:
                command = line.strip().upper()
                if command == b"QUIT":
                    self.wfile.write(b"221 Bye\r\n")
                    return
                if command == b"DATA":
                    self.wfile.write(b"354 Go ahead\r\n")
                    self._skip_message()
                self.wfile.write(b"250 OK\r\n")

    def _skip_message(self) -> None:
        for line in self.rfile:
            if line == b".\r\n":
                return


@contextmanager
def mail_sink() -> Iterator[int]:
    """Run the server, and yield its port."""
    with ThreadingTCPServer((LOOPBACK, 0), _Discarding) as server:
        server.daemon_threads = True
        Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()
