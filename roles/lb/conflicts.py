"""Finds conflicts between the app's site and others in an existing nginx."""

from collections.abc import Iterator

from roles.cluster import Cluster
from roles.engine.member import Member
from roles.lb.existing_sites import NginxSite
from roles.lb.paths import LbPaths, nginx_default_file
from roles.lb.upstream import is_upstream
from roles.settings import Settings
from roles.survey import HostSurvey


def nginx_clash(cluster: Cluster, member: Member, survey: HostSurvey) -> str | None:
    """Report an existing nginx file that conflicts with the app's site, and what to do."""
    if member not in cluster.lb:
        return None
    return next(_clashes(cluster, survey), None)


def ports_without_default(cluster: Cluster, survey: HostSurvey) -> list[int]:
    """Return the ports of a site with names that have no default server."""
    if not cluster.settings.server_names:
        return []
    others = [
        site for port in cluster.settings.listen_ports for site in _others(cluster, survey, port)
    ]
    taken = {port for site in others for port in site.default_at}
    return [port for port in cluster.settings.listen_ports if port not in taken]


def unused_defaults(cluster: Cluster, survey: HostSurvey) -> list[str]:
    """Return the kit's default server for HTTPS if neither this site nor another one needs it."""
    port = cluster.settings.https_port
    is_used = port in cluster.settings.listen_ports or _others(cluster, survey, port)
    return [] if is_used else [nginx_default_file(port)]


def _others(cluster: Cluster, survey: HostSurvey, port: int) -> list[NginxSite]:
    """Return the sites on a port that are neither the app's nor the kit's default server."""
    paths = cluster.settings.paths
    own = {paths.site_link, paths.site_file, paths.upstream_file, nginx_default_file(port)}
    if survey.debians_site:
        own.add(LbPaths.default_site_link)
    return [site for site in survey.nginx_sites if site.file not in own and port in site.ports]


def _clashes(cluster: Cluster, survey: HostSurvey) -> Iterator[str]:
    settings, paths = cluster.settings, cluster.settings.paths
    for port, tls in settings.listen_ports.items():
        for site in _others(cluster, survey, port):
            yield from _clashes_at(settings, site, port, tls)
    own = {paths.upstream_file, paths.site_link, paths.site_file}
    for upstream in survey.nginx_upstreams:
        if upstream.file not in own and is_upstream(settings.app_name, upstream.name):
            yield (
                f"{upstream.file} has an nginx upstream {upstream.name}, which the app's files "
                "define too: choose another app_name, or rename the upstream."
            )


def _clashes_at(settings: Settings, site: NginxSite, port: int, tls: bool) -> Iterator[str]:
    elsewhere = f"or choose another {'https_port' if tls else 'http_port'}."
    claimed = sorted(set(site.names).intersection(settings.server_names))
    if claimed:
        yield (
            f"nginx's site {site.file} has the name {claimed[0]} at port {port}, and server_names "
            f"has it too: remove it from one of them, {elsewhere}"
        )
    if not settings.server_names and port in site.default_at:
        yield (
            f"nginx's site {site.file} is the default_server of port {port}, which the app's site "
            "must be without server_names: set server_names, replace default_server with a "
            f"server_name there, {elsewhere}"
        )
    if site.is_for_any_name and port not in site.default_at:
        yield (
            f"nginx's site {site.file} has no server_name at port {port}, so it would get no "
            f"requests next to the app's site: give it one, {elsewhere}"
        )
    for what, theirs, ours in (
        ("TLS", port in site.tls_at, tls),
        ("the PROXY protocol", port in site.proxied_at, settings.proxy_protocol),
    ):
        if theirs != ours:
            uses = "uses" if theirs else "does not use"
            yield (
                f"nginx's site {site.file} {uses} {what} at port {port}, but the app's site "
                f"{'does' if ours else 'does not'}: all sites of a port must agree, so change one "
                f"of them, {elsewhere}"
            )
