"""Renders all files of a load balancer."""

from collections.abc import Collection, Iterable, Mapping, Sequence

from roles.engine.agent import PYTHON, program
from roles.engine.installed_files import checksum
from roles.engine.member import Member
from roles.engine.templates import render
from roles.lb.nginx_features import HostNginx
from roles.lb.paths import LbPaths, nginx_default_file
from roles.lb.settings import LbSettings
from roles.lb.site import (
    ERROR_PAGES,
    SiteState,
    error_page,
    render_default,
    render_own_site,
    render_site,
)

SOCKET_OPTIONS = "nginx/systemd/system/nginx.service.d/socket.conf.j2"
LOG_LIMIT = ("logrotate.conf", "systemd/system/logs.service", "systemd/system/logs.timer")


def lb_paths(settings: LbSettings) -> list[str]:
    """Return the paths of a load balancer's files, in the order in which they are checksummed."""
    paths = settings.paths
    pages = [f"{paths.error_pages}/{status}.html" for status in ERROR_PAGES]
    defaults = [nginx_default_file(port) for port in managed_ports(settings)]
    hold = [paths.hold_unit_file, paths.hold_script, paths.earlier_hold_script]
    logs = [paths.log_limit_file, paths.log_limit_service, paths.log_limit_timer]
    services = [LbPaths.nginx_unit_options, *hold, *logs]
    own = [paths.own_site_file, paths.socket_unit_options]
    upstreams = [paths.upstream_file, paths.announced_file]
    return [*upstreams, paths.site_file, *pages, *defaults, *services, *own]


def managed_ports(settings: LbSettings) -> list[int]:
    """Return the ports for which the kit manages the default server.

    The list is empty if the operator supplies server blocks (the setting nginx_site), because these
    blocks then handle unknown host names.
    """
    return [] if settings.nginx_site else list(settings.listen_ports)


def lb_files(
    settings: LbSettings,
    peers: Sequence[Member],
    nginx: HostNginx,
    upstream: str,
    site: SiteState,
    default_ports: Collection[int],
) -> dict[str, str | None]:
    """Return each file's text by its path; None for a file that must not exist.

    `default_ports` are the ports that need the kit's default server.
    """
    pages = [error_page(status, settings.error_pages) for status in ERROR_PAGES]
    defaults = [
        render_default(settings, nginx, port) if port in default_ports else None
        for port in managed_ports(settings)
    ]
    own = render_own_site(settings, peers, nginx, site)
    texts = [
        upstream,
        # This entry deletes `announced_file`, a deploy's temporary copy of the next upstream file.
        # The copy is obsolete once the real upstream file is installed.
        None,
        render_site(settings, peers, nginx, site),
        *pages,
        *defaults,
        render("nginx/systemd/system/nginx.service.d/session-cluster.conf"),
        render("nginx/systemd/system/hold.service.j2", **settings.paths.variables, python=PYTHON),
        hold_program(settings.paths.variables, settings.readiness_timeout),
        None,
        *(render(f"nginx/{name}.j2", **settings.paths.variables) for name in LOG_LIMIT),
        own.text if own else None,
        render(SOCKET_OPTIONS, **settings.paths.variables) if own else None,
    ]
    return dict(zip(lb_paths(settings), texts, strict=True))


def hold_program(paths: Mapping[str, str], readiness_timeout: int) -> str:
    return program(["services.hold"], {**paths, "readiness_timeout": str(readiness_timeout)})


def lb_fingerprint(texts: Iterable[str | None], nginx: HostNginx) -> str:
    """Return the checksum of nginx's files and worker limits, as facts.sh computes it."""
    size = f"{nginx.connections} {nginx.open_files}\n"
    return checksum(*filter(None, texts), size)
