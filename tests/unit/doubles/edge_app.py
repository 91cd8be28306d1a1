"""A fake app server on loopback; the path of a request selects the response."""

import json
import socket
from collections import Counter
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from select import select
from threading import Event
from typing import Any

LETS_GO_WITHIN_SECONDS = 20
# An app is held up if its client accepts no data for this long.
HELD_UP_SECONDS = 0.5
PART = b"word" * 16_384
NGINX_BUFFER_BYTES = 65_536
OFFER = "SessionClusterBufferLimit"


class EdgeApp(ThreadingHTTPServer):
    """An app that counts requests when they begin; paths that start with `lacks` get a 404.

    It sets the cookies that a request names in X-Set-Cookie, and the policy in X-Set-HSTS.

    A test sets `let_go` to complete the delayed responses. The app sets `held_up` if a client reads
    a large response too slowly, and `has_sent` once it has written that response. Like the kit's
    library, it asks nginx to buffer a large response if nginx offers that.
    """

    daemon_threads = True

    def __init__(self, name: str, lacks: str = "/nowhere") -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.name, self.lacks = name, lacks
        self.begun = Counter[str]()
        self.let_go = Event()
        self.held_up = Event()
        self.has_sent = Event()
        # It has got the header of a request, and perhaps not yet its body.
        self.asked = Event()

    def handle_error(self, request: object, client_address: object) -> None:
        """Ignore clients that don't wait for the response."""


class _Handler(BaseHTTPRequestHandler):
    server: EdgeApp
    protocol_version = "HTTP/1.1"
    # With Nagle's algorithm, the body would wait 40 ms until the client acknowledges the header.
    disable_nagle_algorithm = True

    def _answer(self) -> None:
        path, _, query = self.path.partition("?")
        self.server.asked.set()
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        self.server.begun[f"{self.command} {path}"] += 1
        if path == "/vanish":
            self.close_connection = True
            self.connection.shutdown(socket.SHUT_RDWR)
        elif path == "/late":
            self.server.let_go.wait(LETS_GO_WITHIN_SECONDS)
        elif path.startswith(self.server.lacks):
            self._respond(404, b"not here")
        elif path.startswith("/status/"):
            self._respond(int(path.rpartition("/")[2]), b"the app's own")
        elif path == "/text":
            self._respond(200, b"word " * 2000, {"Content-Type": "text/html"})
        elif path == "/packed":
            packed = {"Content-Type": "text/html", "Content-Encoding": "br"}
            self._respond(200, b"word " * 2000, packed)
        elif path == "/picture":
            self._respond(200, b"word " * 2000, {"Content-Type": "image/png"})
        elif path == "/large-header":
            self._respond(200, b"", {"X-Large": "a" * int(query)})
        elif path == "/parts":
            self._send_parts(int(query))
        elif path.startswith("/aborted"):
            self._abort(query)
        elif path == "/paused":
            self._pause_at_end_of_buffer()
        elif path == "/lines":
            self._send_lines(query or "text/plain")
        elif path == "/socket":
            self._echo_after_upgrade()
        else:
            received: dict[str, Any] = {name: self.headers.get_all(name) for name in self.headers}
            received |= {"server": self.server.name, "body": len(body)}
            received["from_port"] = self.client_address[1]
            self._respond(200, json.dumps(received).encode(), {"Content-Type": "application/json"})

    def __getattr__(self, name: str) -> Callable[[], None]:
        """Handle all HTTP methods in the same way."""
        if name.startswith("do_"):
            return self._answer
        raise AttributeError(name)

    def _respond(self, status: int, body: bytes, headers: dict[str, str] | None = None) -> None:
        self.send_response(status)
        for cookie in self.headers.get_all("X-Set-Cookie", ()):
            self.send_header("Set-Cookie", cookie)
        for policy in self.headers.get_all("X-Set-HSTS", ()):
            self.send_header("Strict-Transport-Security", policy)
        for name, value in ({"Content-Length": str(len(body))} | (headers or {})).items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def _send_parts(self, count: int) -> None:
        """Send a large response in `count` parts, as fast as the client reads."""
        self.send_response(200)
        self.send_header("Content-Length", str(count * len(PART)))
        if OFFER in self.headers:
            self.send_header("X-Accel-Buffering", "yes")
        self.end_headers()
        for _ in range(count):
            if not select([], [self.connection], [], HELD_UP_SECONDS)[1]:
                self.server.held_up.set()
            self.wfile.write(PART)
        self.server.has_sent.set()

    def _abort(self, framing: str) -> None:
        """End the connection in the middle of the body, as Tomcat does after an exception."""
        headers = {
            "length": f"Content-Length: {2 * len(PART)}",
            "buffered": "Transfer-Encoding: chunked\r\nX-Accel-Buffering: yes",
            "events": "Transfer-Encoding: chunked\r\nContent-Type: text/event-stream",
        }.get(framing, "Transfer-Encoding: chunked")
        self.wfile.write(f"HTTP/1.1 200 OK\r\n{headers}\r\n\r\n{len(PART):x}\r\n".encode() + PART)
        self.close_connection = True

    def _pause_at_end_of_buffer(self) -> None:
        """Send two parts, and wait for `let_go` when exactly one of nginx's buffers is full."""
        buffering = "X-Accel-Buffering: yes\r\n" if OFFER in self.headers else ""
        header = f"HTTP/1.1 200 OK\r\nContent-Length: {2 * len(PART)}\r\n{buffering}\r\n"
        response = header.encode() + 2 * PART
        self.wfile.write(response[:NGINX_BUFFER_BYTES])
        self.server.let_go.wait(LETS_GO_WITHIN_SECONDS)
        self.wfile.write(response[NGINX_BUFFER_BYTES:])

    def _send_lines(self, kind: str) -> None:
        """Send one line at once, and another when the test sets `let_go`."""
        self.send_response(200)
        self.send_header("Content-Type", kind)
        self.send_header("Connection", "close")
        self.end_headers()
        self.close_connection = True
        self.wfile.write(b"data: first\n\n")
        self.server.let_go.wait(LETS_GO_WITHIN_SECONDS)
        self.wfile.write(b"data: second\n\n")

    def _echo_after_upgrade(self) -> None:
        """Accept a WebSocket, and send back whatever arrives. nginx doesn't read its frames."""
        if (self.headers["Upgrade"], self.headers["Connection"]) != ("websocket", "upgrade"):
            self._respond(426, b"")
            return
        self.send_response(101)
        self.send_header("Upgrade", "websocket")
        self.send_header("Connection", "upgrade")
        self.end_headers()
        self.close_connection = True
        while data := self.connection.recv(4096):
            self.wfile.write(data)

    def log_message(self, format: str, *args: object) -> None:
        pass
