"""Finds conflicts between the app's site and others in an existing nginx."""

from roles.lb.existing_sites import NginxSite
from roles.lb.facts import LbFacts
from roles.lb.paths import LbPaths, nginx_default_file
from roles.lb.settings import LbSettings
from roles.lb.upstream import is_upstream


def nginx_clash(settings: LbSettings, facts: LbFacts) -> str | None:
    """Report an existing nginx file that conflicts with the app's site, and what to do."""
    paths = settings.paths
    for port, tls in settings.listen_ports.items():
        for site in _others(settings, facts, port):
            if clash := _clash_at(settings, site, port, tls):
                return clash
    own = {paths.upstream_file, paths.site_link, paths.site_file}
    for upstream in facts.nginx_upstreams:
        if upstream.file not in own and is_upstream(settings.app_name, upstream.name):
            return (
                f"{upstream.file} has an nginx upstream {upstream.name}, which the app's files "
                "define too: choose another app_name, or rename the upstream."
            )
    return None


def ports_without_default(settings: LbSettings, facts: LbFacts) -> list[int]:
    if not settings.server_names:
        return []
    others = [site for port in settings.listen_ports for site in _others(settings, facts, port)]
    taken = {port for site in others for port in site.default_at}
    return [port for port in settings.listen_ports if port not in taken]


def unused_defaults(settings: LbSettings, facts: LbFacts) -> list[str]:
    """Return the kit's default server for HTTPS if neither this site nor another one needs it."""
    port = settings.https_port
    is_used = port in settings.listen_ports or _others(settings, facts, port)
    return [] if is_used else [nginx_default_file(port)]


def _others(settings: LbSettings, facts: LbFacts, port: int) -> list[NginxSite]:
    """Return the sites on a port that are neither the app's nor the kit's default server."""
    paths = settings.paths
    own = {paths.site_link, paths.site_file, paths.upstream_file, nginx_default_file(port)}
    if facts.debians_site:
        own.add(LbPaths.default_site_link)
    return [site for site in facts.nginx_sites if site.file not in own and port in site.ports]


def _clash_at(settings: LbSettings, site: NginxSite, port: int, tls: bool) -> str | None:
    elsewhere = f"or choose another {'https_port' if tls else 'http_port'}."
    claimed = sorted(set(site.names).intersection(settings.server_names))
    if claimed:
        return (
            f"nginx's site {site.file} has the name {claimed[0]} at port {port}, and server_names "
            f"has it too: remove it from one of them, {elsewhere}"
        )
    if not settings.server_names and port in site.default_at:
        return (
            f"nginx's site {site.file} is the default_server of port {port}, which the app's site "
            "must be without server_names: set server_names, replace default_server with a "
            f"server_name there, {elsewhere}"
        )
    if site.is_for_any_name and port not in site.default_at:
        return (
            f"nginx's site {site.file} has no server_name at port {port}, so it would get no "
            f"requests next to the app's site: give it one, {elsewhere}"
        )
    for what, theirs, ours in (
        ("TLS", port in site.tls_at, tls),
        ("the PROXY protocol", port in site.proxied_at, settings.proxy_protocol),
    ):
        if theirs != ours:
            uses = "uses" if theirs else "does not use"
            return (
                f"nginx's site {site.file} {uses} {what} at port {port}, but the app's site "
                f"{'does' if ours else 'does not'}: all sites of a port must agree, so change one "
                f"of them, {elsewhere}"
            )
    return None
