"""Run the kit's nginx site in a real nginx on loopback, with fake app servers."""

import json
import socket
import ssl
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from threading import Thread
from typing import Any

import httpx
from tenacity import retry, retry_if_result, stop_after_delay, wait_fixed

from roles.engine.member import Member
from roles.lb.backends import Backend, Balancing
from roles.lb.conflicts import ports_without_default
from roles.lb.facts import LbFacts
from roles.lb.nginx_features import HostNginx
from roles.lb.settings import LbSettings
from roles.lb.site import (
    ERROR_PAGES,
    SiteState,
    error_page,
    render_default,
    render_own_site,
    render_site,
)
from roles.lb.upstream import ProxiedApp, render_upstream
from roles.profile import Profile
from tests.unit.doubles.edge_app import EdgeApp
from tests.unit.doubles.lb import SERVERS, lb_settings, nginx, site_text, upstream_text
from tests.unit.doubles.loopback_nginx import reload_nginx, running_nginx, unused_port

LOGS_WITHIN_SECONDS = 10
# This machine's nginx is Debian 12's. The site offers buffering all the same, so that tests cover
# it: that version's fault only shows if it reloads during a buffered response.
HERE = nginx(ipv6=False, has_http2_directive=False)


@dataclass
class Edge:
    """A load balancer on loopback and its app servers."""

    settings: LbSettings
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
        number = list(SERVERS).index(name)
        there = f"server 127.0.0.1:{self.apps[number].server_port} "
        lines = upstream.read_text().splitlines()
        marked = [f"{line[:-1]} down;" if there in line else line for line in lines]
        upstream.write_text("\n".join(marked))
        reload_nginx(self.folder)

    def load(self, *changes: dict[str, Any]) -> None:
        """Make the apps slots in `sticky`, each with these fields."""
        backends = [
            Backend(f"{number:010}", f"127.0.0.1:{app.server_port}", Profile.STICKY, **fields)
            for number, (app, fields) in enumerate(zip(self.apps, changes, strict=True), start=1)
        ]
        upstream = render_upstream(self.settings, backends, ProxiedApp())
        (self.folder / "upstream.conf").write_text(upstream)
        reload_nginx(self.folder)

    def log(self, count: int) -> list[dict[str, str]]:
        """Return the access log once it has `count` entries.

        nginx writes an entry only after the response.
        """
        name = Path(f"{self.settings.app_name}.access.json.log")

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
    own: str = "",
    real_app: str = "",
    peers: Sequence[Member] = (),
    **changes: Any,
) -> Iterator[Edge]:
    """Start nginx and the app servers of a site with these settings.

    `own` is the text of nginx_site, with PORT for its port. It serves the folder static/1/files.
    With `real_app`, nginx proxies to that address instead of the fake app servers. `peers` are the
    other load balancers.
    """
    port = unused_port()
    folder.mkdir(exist_ok=True)
    if own:
        changes["nginx_site"] = str(folder / "own.conf")
        (folder / "own.conf").write_text(own.replace("PORT", str(port)))
    settings = lb_settings(http_port=port, **changes)
    with ExitStack() as stack:
        apps = tuple(map(EdgeApp, SERVERS))
        for app in apps:
            stack.callback(app.let_go.set)
            Thread(target=app.serve_forever, args=[0.01], daemon=True).start()
            stack.callback(app.server_close)
            stack.callback(app.shutdown)
        servers = {app.name: real_app or f"127.0.0.1:{app.server_port}" for app in apps}
        upstream = upstream_text(settings, balancing, down, servers)
        site = site_text(settings, on, maintenance, ["/actuator"], peers)
        if own:
            state = SiteState(maintenance=maintenance, actuators=["/actuator"], static="1")
            site = render_site(settings, peers, on, state)
            site += render_own_site(settings, peers, on, state).text
            site = site.replace(settings.paths.inner_socket, f"{folder}/inner")
            site = site.replace(settings.paths.static_releases, f"{folder}/static")
        elif settings.server_names:
            ports = ports_without_default(settings, LbFacts())
            site += "".join(render_default(settings, on, at) for at in ports)
        site = site.replace(settings.paths.acme_challenges, f"{folder}/acme")
        site = site.replace(settings.paths.nginx_secrets, str(folder))
        site = site.replace(settings.paths.hold_socket, f"{folder}/hold")
        site = site.replace(settings.paths.full_disk_marker, f"{folder}/disk-is-full")
        site = site.replace(settings.paths.outdated_routings, f"{folder}/outdated")
        site = site.replace(settings.paths.error_pages, f"{folder}/errors")
        (folder / "errors").mkdir()
        for status in ERROR_PAGES:
            page = error_page(status, settings.error_pages)
            (folder / f"errors/{status}.html").write_text(page)
        stack.enter_context(running_nginx(folder, upstream, site))
        yield Edge(settings, port, apps, folder)


@contextmanager
def visitor(site: Edge, source: str | None = None, cookies: Any = None) -> Iterator[httpx.Client]:
    """Open an HTTP client for the load balancer; `source` is the client's address, if given."""
    # By default httpx loads all CAs for each client, which is slow.
    transport = httpx.HTTPTransport(
        verify=ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT), local_address=source
    )
    with httpx.Client(
        base_url=site.url, timeout=10, transport=transport, cookies=cookies
    ) as client:
        yield client
