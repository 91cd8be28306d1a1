"""Run the kit's nginx site in a real nginx on loopback, with fake app servers."""

import json
import socket
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from threading import Thread
from typing import Any

import httpx
from tenacity import retry, retry_if_result, stop_after_delay, wait_fixed

from roles.cluster import Cluster
from roles.lb.backends import Balancing
from roles.lb.nginx_features import HostNginx
from roles.lb.site import ERROR_PAGES, error_page, render_default
from roles.paths import Paths
from roles.visits.clients import trusting
from session_cluster.check.nginx import running_nginx, write_configuration
from session_cluster.check.processes import unused_port
from tests.unit.doubles.edge_app import EdgeApp
from tests.unit.doubles.examples import cluster, nginx, site_text, upstream_text
from tests.unit.doubles.loopback_nginx import reload_nginx

LOGS_WITHIN_SECONDS = 10
# The features of this machine's nginx, which is Debian 12's.
HERE = nginx(ipv6=False, buffers_answers=False, says_http2=False)


@dataclass
class Edge:
    """A load balancer on loopback and its app servers; `asked` is the configured cluster."""

    asked: Cluster
    port: int
    apps: tuple[EdgeApp, ...]
    folder: Path
    _stack: ExitStack = field(default_factory=ExitStack)

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self.port}"

    def begun(self, request: str) -> int:
        """Return how many times the apps began to handle a request, such as "GET /vanish"."""
        return sum(app.begun[request] for app in self.apps)

    def say(self, text: str) -> str:
        """Send text that httpx wouldn't send, unchanged, and return the whole response."""
        with socket.create_connection(("127.0.0.1", self.port), timeout=10) as connection:
            connection.sendall(text.encode())
            with connection.makefile("rb") as answer:
                return answer.read().decode()

    def stop(self, number: int) -> None:
        """Stop an app, so that its port refuses connections."""
        self.apps[number].shutdown()
        self.apps[number].server_close()

    def mark_down(self, name: str) -> None:
        """Take a server out of rotation, as before a restart."""
        upstream = self.folder / "upstream.conf"
        number = [server.name for server in self.asked.app].index(name)
        there = f"server 127.0.0.1:{self.apps[number].server_port} "
        lines = upstream.read_text().splitlines()
        marked = [f"{line[:-1]} down;" if there in line else line for line in lines]
        upstream.write_text("\n".join(marked))
        reload_nginx(self.folder)

    def log(self, count: int) -> list[dict[str, str]]:
        """Return the access log once it has `count` entries.

        nginx writes an entry only after the response.
        """
        name = Path(f"{self.asked.settings.app_name}.access.json.log")

        @retry(
            stop=stop_after_delay(LOGS_WITHIN_SECONDS),
            wait=wait_fixed(0.02),
            retry=retry_if_result(lambda lines: len(lines) < count),
        )
        def lines() -> list[str]:
            return (self.folder / name).read_text().splitlines()

        return [json.loads(line) for line in lines()]


@contextmanager
def edge(
    folder: Path,
    balancing: Balancing = "round_robin",
    on: HostNginx = HERE,
    down: tuple[str, ...] = (),
    maintenance: bool = False,
    **settings: Any,
) -> Iterator[Edge]:
    """Start nginx and the app servers of a site with these settings."""
    port = unused_port()
    folder.mkdir(exist_ok=True)
    configured = cluster(**{"http_port": port, **settings})
    with ExitStack() as stack:
        apps = tuple(EdgeApp(server.name) for server in configured.app)
        for app in apps:
            stack.callback(app.let_go.set)
            Thread(target=app.serve_forever, args=[0.01], daemon=True).start()
            stack.callback(app.server_close)
            stack.callback(app.shutdown)
        text = upstream_text(configured, balancing, down)
        site = site_text(configured, on, maintenance, ["/actuator"])
        if configured.settings.server_names:
            site += "".join(
                render_default(configured.settings, on, at)
                for at in configured.settings.listen_ports
            )
        site = site.replace(Paths.nginx_secrets, str(folder))
        site = site.replace(configured.settings.paths.hold_socket, f"{folder}/hold")
        configuration = write_configuration(folder, text, site)
        _use_loopback(apps, configured, folder)
        (folder / "errors").mkdir()
        for status in ERROR_PAGES:
            page = error_page(status, configured.settings.error_pages)
            (folder / f"errors/{status}.html").write_text(page)
        stack.enter_context(running_nginx(configuration, port))
        yield Edge(configured, port, apps, folder)


def _use_loopback(apps: tuple[EdgeApp, ...], configured: Cluster, folder: Path) -> None:
    """Make nginx's files refer to loopback, to the fake apps and to the folder's error pages."""
    upstream = folder / "upstream.conf"
    text = upstream.read_text()
    for server, app in zip(configured.app, apps, strict=True):
        # nginx's regular expressions contain the addresses too.
        for dot in (".", r"\."):
            address = f"{server.address}:{configured.settings.app_port}".replace(".", dot)
            text = text.replace(address, f"127.0.0.1:{app.server_port}".replace(".", dot))
    upstream.write_text(text)
    site = folder / "site.conf"
    pages = f"/usr/share/{configured.settings.app_name}/errors"
    site.write_text(
        site.read_text().replace("listen ", "listen 127.0.0.1:").replace(pages, f"{folder}/errors")
    )


@contextmanager
def visitor(site: Edge, source: str | None = None, cookies: Any = None) -> Iterator[httpx.Client]:
    """Open an HTTP client for the load balancer; `source` is the client's address, if given."""
    # By default httpx loads all certificate authorities for each client, which is slow.
    transport = httpx.HTTPTransport(verify=trusting(None), local_address=source)
    with httpx.Client(
        base_url=site.url, timeout=10, transport=transport, cookies=cookies
    ) as client:
        yield client
