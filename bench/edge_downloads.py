"""Measures how long a visitor waits while others download slowly, on this machine.

Two sites run side by side, each with its own nginx, JVM and slow readers: the kit's site, and the
same app without the library behind nginx's defaults.
"""

import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import ExitStack, closing, contextmanager
from http import HTTPStatus
from http.client import HTTPConnection
from pathlib import Path
from random import sample
from statistics import median
from tempfile import TemporaryDirectory

from bench.defaults import default_data
from bench.edge_readers import slow_readers
from bench.figures import Aim, Figure, Round
from bench.local_counter import WITH_LIBRARY, started_counter
from bench.measure import MeasurementError
from bench.repeating import repeat
from lab.phases import Phases
from roles.lb.backends import Backend
from roles.lb.nginx_features import HostNginx
from roles.lb.site import SiteState, render_site
from roles.lb.upstream import ProxiedApp, render_upstream
from roles.profile import Profile
from session_cluster.commands.check.nginx import running_nginx, write_configuration
from session_cluster.commands.check.processes import LOOPBACK, unused_port
from session_cluster.shared.cluster.validation import build_settings

ROUNDS, WARM_UP_SECONDS, SECONDS = 3, 5, 15
# Tomcat has 200 threads.
READERS, BYTES_A_SECOND = 220, 50_000
DOWNLOAD = "/download?kilobytes=10240&header=Content-Length:10485760"
# The files of nginx 1.23.1 and later. Without a reload, an earlier nginx runs them just as well.
NGINX = HostNginx(
    ipv6=False, has_http2_directive=False, connections=0, open_files=0, buffers_safely=True
)
IN_MEMORY = {
    "SPRING_AUTOCONFIGURE_EXCLUDE": "org.springframework.boot.session.data.redis.autoconfigure"
    ".SessionDataRedisAutoConfiguration"
}

# Returns nginx's upstream file and site file, given the app's address and nginx's port.
NginxFiles = Callable[[str, int], tuple[str, str]]


def slow_download_figures(phases: Phases) -> list[Figure]:
    with (
        _site(_kits_files, IN_MEMORY | WITH_LIBRARY) as kit,
        _site(_default_files, IN_MEMORY) as defaults,
    ):
        sites = [kit, defaults]
        _median_waits(sites, WARM_UP_SECONDS)
        title = "Slow readers, with the kit and with nginx's defaults"
        rounds = repeat(phases, title, ROUNDS, lambda: _round(sites))
    name = f"A page next to {READERS} slow readers"
    return [Figure(name, "ms", "nginx's defaults", rounds, Aim(2))]


def _round(sites: list[str]) -> Round:
    with ExitStack() as stack:
        for site in sites:
            url = f"http://{site}{DOWNLOAD}"
            stack.enter_context(slow_readers(url, READERS, BYTES_A_SECOND))
        return _median_waits(sites, SECONDS)


@contextmanager
def _site(files: NginxFiles, variables: Mapping[str, str]) -> Iterator[str]:
    with TemporaryDirectory() as folder, started_counter(variables) as (_, app):
        port = unused_port()
        with running_nginx(write_configuration(Path(folder), *files(app, port))):
            yield f"{LOOPBACK}:{port}"


def _kits_files(app: str, port: int) -> tuple[str, str]:
    settings = build_settings({**default_data(), "app_name": "bench", "http_port": port})
    slot = Backend("0" * 10, app, Profile.STICKY)
    site = render_site(settings, (), NGINX, SiteState(maintenance=False, actuators=()))
    upstream = render_upstream(settings, [slot], ProxiedApp())
    return upstream, site.replace("listen ", f"listen {LOOPBACK}:")


def _default_files(app: str, port: int) -> tuple[str, str]:
    return "", f"server {{ listen {LOOPBACK}:{port}; location / {{ proxy_pass http://{app}; }} }}"


def _median_waits(sites: list[str], seconds: int) -> Round:
    """Ask both sites in random order, one request at a time, so that noise affects both alike."""
    waits: dict[str, list[float]] = {site: [] for site in sites}
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        for site in sample(sites, len(sites)):
            waits[site].append(_milliseconds(site))
    return Round(*map(median, waits.values()))


def _milliseconds(site: str) -> float:
    began = time.perf_counter()
    with closing(HTTPConnection(site)) as connection:
        connection.request("GET", "/")
        response = connection.getresponse()
        response.read()
    if response.status != HTTPStatus.OK:
        raise MeasurementError(f"Expected status 200 from {site}, but got {response.status}.")
    return 1000 * (time.perf_counter() - began)
