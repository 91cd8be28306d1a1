"""leads_here.py checks that names lead to this load balancer; DNS is fake."""

import errno
import socket
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from http.server import BaseHTTPRequestHandler, SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from threading import Thread
from typing import Any

import pytest

from session_cluster.features.certificates.scripts import leads_here

NAME = "shop.example"


class Redirecting(BaseHTTPRequestHandler):
    """Redirects every request to the port in `target`."""

    target = 0

    def do_GET(self) -> None:
        self.send_response(301)
        self.send_header("Location", f"http://127.0.0.1:{self.target}{self.path}")
        self.end_headers()

    def log_message(self, format: str, *args: Any) -> None:
        pass


class Quiet(SimpleHTTPRequestHandler):
    def log_message(self, format: str, *args: Any) -> None:
        pass


@contextmanager
def serving(handler: Any, address: str = "127.0.0.1", port: int = 0) -> Iterator[int]:
    with ThreadingHTTPServer((address, port), handler) as server:
        Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        yield server.server_port
        server.shutdown()


@pytest.fixture
def port(tmp_path: Path) -> Iterator[int]:
    with serving(partial(Quiet, directory=str(tmp_path))) as port:
        yield port


@pytest.fixture
def resolve_to(monkeypatch: pytest.MonkeyPatch) -> Any:
    real = socket.getaddrinfo

    def set_addresses(*addresses: str) -> None:
        def getaddrinfo(host: str, port: int, *args: Any, **options: Any) -> Any:
            if host != NAME:
                return real(host, port, *args, **options)
            if not addresses:
                raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
            return [(0, 0, 0, "", (address, port)) for address in addresses]

        monkeypatch.setattr(socket, "getaddrinfo", getaddrinfo)

    return set_addresses


def find_error(folder: Path, port: int) -> str | None:
    with leads_here.challenge(folder) as (path, content):
        return leads_here.find_error(NAME, path, content, port)


def test_name_of_this_host_is_accepted_and_test_file_deleted(
    tmp_path: Path, port: int, resolve_to: Any
) -> None:
    resolve_to("127.0.0.1")
    assert find_error(tmp_path, port) is None
    assert [path for path in tmp_path.rglob("*") if path.is_file()] == []


def test_redirect_is_followed(tmp_path: Path, port: int, resolve_to: Any) -> None:
    resolve_to("127.0.0.1")
    handler = type("Redirect", (Redirecting,), {"target": port})
    with serving(handler) as redirecting_port:
        assert find_error(tmp_path, redirecting_port) is None


def test_name_without_address_is_reported(tmp_path: Path, port: int, resolve_to: Any) -> None:
    resolve_to()
    assert find_error(tmp_path, port) == (
        "shop.example has no address (Name or service not known): point its DNS record to the "
        "load balancers only, or remove the name."
    )


def test_name_that_also_has_address_of_other_host_is_reported(
    tmp_path: Path, port: int, resolve_to: Any
) -> None:
    resolve_to("127.0.0.1", "127.0.0.2")
    other = partial(Quiet, directory=str(tmp_path / "other"))
    with serving(other, "127.0.0.2", port):
        error = find_error(tmp_path, port)
    assert error and error.startswith(
        "shop.example leads to 127.0.0.2, which lacks this host's test file (404): point its "
    )


def test_address_with_closed_port_is_reported(tmp_path: Path, port: int, resolve_to: Any) -> None:
    resolve_to("127.0.0.2")
    error = find_error(tmp_path, port)
    assert error and error.startswith(
        f"shop.example leads to 127.0.0.2, but port {port} does not answer there "
        "(Connection refused): allow that port in the firewalls, "
    )


@pytest.mark.parametrize("is_only_one", [True, False])
def test_address_without_route_is_ignored_if_another_one_works(
    tmp_path: Path, port: int, resolve_to: Any, monkeypatch: pytest.MonkeyPatch, is_only_one: bool
) -> None:
    resolve_to("2001:db8::1", *([] if is_only_one else ["127.0.0.1"]))
    real = leads_here._ask

    def fake_ask(address: str, *rest: Any) -> tuple[int, bytes]:
        if address != "127.0.0.1":
            raise OSError(errno.ENETUNREACH, "Network is unreachable")
        return real(address, *rest)

    monkeypatch.setattr(leads_here, "_ask", fake_ask)
    error = find_error(tmp_path, port)
    assert bool(error) is is_only_one


def test_errors_are_printed_for_all_names(
    tmp_path: Path, resolve_to: Any, capsys: pytest.CaptureFixture[str]
) -> None:
    resolve_to()
    assert leads_here.main(str(tmp_path), NAME, NAME) == 1
    assert len(capsys.readouterr().out.splitlines()) == 2
