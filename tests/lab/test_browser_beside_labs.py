"""A lab that comes up or goes down doesn't disturb another test's browser."""

from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

import pytest

from lab.network import ensure_network
from tests.browser.chromium import chromium
from tests.lab.rig import WORKER

pytestmark = pytest.mark.light


class ClientPort(BaseHTTPRequestHandler):
    """Answers with the client's port, and keeps the connection open."""

    protocol_version = "HTTP/1.1"

    def do_GET(self):
        body = str(self.client_address[1]).encode()
        self.send_response(200)
        self.send_header("Content-Type", "text/plain")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


@pytest.fixture
def site():
    with ThreadingHTTPServer(("127.0.0.1", 0), ClientPort) as server:
        Thread(target=server.serve_forever).start()
        yield f"http://127.0.0.1:{server.server_port}/"
        server.shutdown()


def test_browser_keeps_its_connection_while_a_network_comes_and_goes(site):
    with chromium() as browser:
        page = browser.new_page()
        port = page.goto(site).text()
        ensure_network(f"session-beside{WORKER}").remove()
        assert page.goto(site).text() == port
