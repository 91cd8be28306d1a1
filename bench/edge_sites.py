"""Additional sites on the same nginx and with the same app servers as the kit's site."""

from base64 import b64encode
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from shlex import quote
from typing import Any

from bench.floors import as_root
from bench.measure import measure_together
from bench.site import Site
from roles.engine.member import Member
from roles.lb.backends import Backend
from roles.lb.nginx_features import HTTP2_DIRECTIVE_SINCE, SAFE_BUFFERING_SINCE, HostNginx
from roles.lb.site import SiteState, render_site
from roles.lb.upstream import ProxiedApp, render_upstream
from roles.profile import Profile
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.paths import Paths

TUTORIALS_PORT, TLS_PORT, UNUSED_PORT, ALONE_PORT = 8081, 8443, 8083, 8084
TUTORIALS = "bench-tutorials"


@dataclass(frozen=True)
class Edge:
    """The URLs of the sites on a load balancer.

    `direct` is an app server, and `alone` the kit's site with only that server.
    """

    kit: str
    direct: str
    alone: str
    tutorials: str
    tls: str


@contextmanager
def additional_sites(site: Site) -> Iterator[Edge]:
    """Add the other sites to the first load balancer, and remove them at the end."""
    cluster = site.target.cluster
    lb, server = cluster.lb[0], cluster.app[0]
    version = site.target.host(lb).check_output("nginx -v 2>&1 | sed 's/.*nginx.//; s/ .*//'")
    release = tuple(map(int, version.split(".")))
    nginx = HostNginx(
        ipv6=False,
        has_http2_directive=release >= HTTP2_DIRECTIVE_SINCE,
        connections=0,
        open_files=0,
        buffers_safely=release >= SAFE_BUFFERING_SINCE,
    )
    alone: dict[str, Any] = {"app_name": "bench-alone", "http_port": ALONE_PORT}
    tls: dict[str, Any] = {
        "app_name": "bench-tls",
        "http_port": UNUSED_PORT,
        "https_port": TLS_PORT,
        "tls": "self_signed",
        "server_names": [lb.address],
    }
    files = {
        f"/etc/nginx/conf.d/{TUTORIALS}.conf": _tutorial_configuration(cluster),
        **_kit_files(cluster, lb, nginx, alone, cluster.app[:1]),
        **_kit_files(cluster, lb, nginx, tls),
    }
    certificate = Paths("bench-tls").certificate_file
    try:
        _run(
            site,
            lb,
            _write_commands(files),
            _certificate_commands(certificate, lb),
            "nginx -t",
            RELOAD,
        )
        host = site.target.visible_address(lb)
        kit = f"http://{host}:{cluster.settings.http_port}"
        yield Edge(
            kit=kit,
            direct=f"http://{site.target.visible_address(server)}:{cluster.settings.app_port}",
            alone=f"http://{host}:{ALONE_PORT}",
            tutorials=f"http://{host}:{TUTORIALS_PORT}",
            tls=f"https://{host}:{TLS_PORT}",
        )
    finally:
        _run(site, lb, f"rm -f {' '.join(files)} {certificate}", RELOAD)


RELOAD = "systemctl reload nginx"


def _tutorial_configuration(cluster: Cluster) -> str:
    """Return the nginx configuration that typical load balancing tutorials show."""
    port = cluster.settings.app_port
    servers = "".join(f"    server {server.url_address}:{port};\n" for server in cluster.app)
    return (
        f"upstream {TUTORIALS} {{\n{servers}}}\n"
        f"server {{\n    listen {TUTORIALS_PORT};\n"
        f"    location / {{\n        proxy_pass http://{TUTORIALS};\n    }}\n}}\n"
    )


def _kit_files(
    cluster: Cluster,
    lb: Member,
    nginx: HostNginx,
    changes: dict[str, Any],
    servers: Sequence[Member] | None = None,
) -> dict[str, str]:
    """Return the files of the kit's site for another app name, with all or some servers."""
    settings = cluster.settings.model_copy(update=changes)
    other, paths = replace(cluster, settings=settings), settings.paths
    state = SiteState(maintenance=False, actuators=())
    backends = [
        Backend(f"{number:010}", f"{server.url_address}:{settings.app_port}", Profile.CLUSTERED)
        for number, server in enumerate(servers or cluster.app)
    ]
    return {
        paths.upstream_file: render_upstream(
            settings, backends, ProxiedApp(settings.actuator.site)
        ),
        paths.site_link: render_site(other.settings, (), nginx, state),
    }


def _write_commands(files: dict[str, str]) -> str:
    return "\n".join(
        f"echo {b64encode(text.encode()).decode()} | base64 -d >{path}"
        for path, text in files.items()
    )


def _certificate_commands(file: str, lb: Member) -> str:
    """Return commands that create a certificate and, if missing, a TLS session ticket key."""
    create = (
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 "
        f"-subj /CN={quote(lb.address)} -keyout {file} -out {file}.chain 2>/dev/null"
    )
    return (
        f"umask 077; mkdir -p {Paths.nginx_secrets}; {create}; cat {file}.chain >>{file}; "
        f"rm {file}.chain; test -s {Paths.ticket_key} || openssl rand 80 >{Paths.ticket_key}"
    )


def _run(site: Site, lb: Member, *steps: str) -> None:
    measure_together([as_root(site, lb, "set -e\n" + "\n".join(steps))])
