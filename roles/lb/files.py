"""Renders all files of a load balancer."""

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field
from hashlib import sha256

from roles.cluster import Cluster
from roles.engine.member import Member
from roles.lb.balancing import Balancing
from roles.lb.nginx_features import HostNginx
from roles.lb.paths import LbPaths, nginx_default_file
from roles.lb.site import ERROR_PAGES, SiteState, error_page, render_default, render_site
from roles.lb.upstream import render_upstream
from roles.templates import render


@dataclass(frozen=True)
class Moment:
    """The state that a load balancer's files are rendered for.

    `within` are the servers in rotation, `app_ports` the ports of those that don't listen on the
    configured one yet, `lingering` those of releases that only keep their visitors; `returned`
    means that the current release is older than those.
    `default_ports` are the ports that need the kit's default server.
    """

    balancing: Balancing
    within: Collection[str]
    site: SiteState
    default_ports: Collection[int] = ()
    app_ports: Mapping[str, int] = field(default_factory=dict)
    lingering: Mapping[str, int] = field(default_factory=dict)
    returned: bool = False


def lb_paths(cluster: Cluster) -> list[str]:
    """Return the paths of a load balancer's files, in the order of their checksum."""
    settings, paths = cluster.settings, cluster.settings.paths
    pages = [f"{paths.error_pages}/{status}.html" for status in ERROR_PAGES]
    defaults = [nginx_default_file(port) for port in settings.listen_ports]
    return [paths.upstream_file, paths.site_file, *pages, *defaults, LbPaths.nginx_unit_options]


def lb_files(
    cluster: Cluster, lb: Member, nginx: HostNginx, moment: Moment
) -> dict[str, str | None]:
    """Return each file's text by its path; None for a file that must not exist."""
    settings = cluster.settings
    pages = [error_page(status, settings.error_pages) for status in ERROR_PAGES]
    defaults = [
        render_default(settings, nginx, port) if port in moment.default_ports else None
        for port in settings.listen_ports
    ]
    texts = [
        render_upstream(
            cluster,
            moment.balancing,
            moment.within,
            moment.app_ports,
            moment.lingering,
            moment.returned,
        ),
        render_site(cluster, lb, nginx, moment.site),
        *pages,
        *defaults,
        render("nginx/systemd/system/nginx.service.d/session-cluster.conf"),
    ]
    return dict(zip(lb_paths(cluster), texts, strict=True))


def lb_fingerprint(texts: Iterable[str | None], nginx: HostNginx) -> str:
    """Return the checksum of nginx's files and worker limits, as survey.sh computes it."""
    size = f"{nginx.connections} {nginx.open_files}\n"
    return sha256("".join([*(text or "" for text in texts), size]).encode()).hexdigest()
