"""HTTP through an SSH connection, with and without permission to forward ports."""

import re
import threading
from collections.abc import Iterator
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import httpx
import pytest

from roles.engine.member import Member
from session_cluster.commands.check.processes import unused_port
from session_cluster.shared.visits.clients import server_client
from session_cluster.shared.visits.forwarding import forwarding_refusal
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.lb import site_text
from tests.unit.doubles.loopback_transport import LoopbackTransport

HEADERS: list[dict[str, str]] = []


class HangingServer(ThreadingHTTPServer):
    """Leaves requests to /hangs unanswered until `stopping` is set."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Echo)
        self.stopping = threading.Event()


class Echo(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: HangingServer

    def do_GET(self) -> None:
        HEADERS.append(dict(self.headers.items()))
        if self.path == "/hangs":
            self.server.stopping.wait(10)
            self.close_connection = True
            return
        self.send_response(200)
        self.send_header("Content-Length", "5")
        self.end_headers()
        self.wfile.write(b"hello")

    def log_message(self, format: str, *args: object) -> None:
        pass


@pytest.fixture
def port() -> Iterator[int]:
    with HangingServer() as server:
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        yield server.server_port
        server.stopping.set()
        server.shutdown()


def client(port: int, seconds: float = 5, transport: Any = None) -> httpx.Client:
    transport = transport or LoopbackTransport()
    site = cluster(http_port=8000)
    server = Member("app1", "127.0.0.1")
    return server_client(site, server, port, transport, seconds)


def test_server_gets_the_headers_of_the_load_balancers(port: int) -> None:
    HEADERS.clear()
    with closing(client(port)) as visitor:
        assert [visitor.get("/").text for _ in range(2)] == ["hello", "hello"]
    host = f"{cluster().lb[0].url_address}:8000"
    assert HEADERS[0]["Host"] == HEADERS[0]["X-Forwarded-Host"] == host
    assert (HEADERS[0]["X-Forwarded-Port"], HEADERS[0]["X-Forwarded-Proto"]) == ("8000", "http")
    # Every X- header that the load balancers set for a visitor must be sent here too.
    lb_headers = re.findall(r'proxy_set_header (X-\S+) [^"]', site_text())
    assert set(lb_headers) - {"X-Request-ID"} <= HEADERS[0].keys()


def test_request_times_out_if_server_does_not_answer(port: int) -> None:
    with closing(client(port, seconds=0.2)) as visitor, pytest.raises(httpx.ReadTimeout):
        visitor.get("/hangs")


def test_closed_port_is_reported() -> None:
    with (
        closing(client(unused_port())) as visitor,
        pytest.raises(httpx.ConnectError, match="nothing listens there"),
    ):
        visitor.get("/")


def test_forbidden_forwarding_is_distinguished_from_closed_port(port: int) -> None:
    transport: Any = LoopbackTransport()
    assert forwarding_refusal(transport, "127.0.0.1", port) is None
    assert forwarding_refusal(transport, "127.0.0.1", unused_port()) is None
    transport.prohibited = True
    message = forwarding_refusal(transport, "127.0.0.1", port)
    assert message and "AllowTcpForwarding local" in message
    with (
        closing(client(port, transport=transport)) as visitor,
        pytest.raises(httpx.ConnectError, match="sshd forbids port"),
    ):
        visitor.get("/")
