"""Finds conflicts between the app's site and the other sites of an existing nginx."""

from collections.abc import Iterator

from roles.lb.existing_sites import NginxSite
from roles.lb.facts import LbFacts
from roles.lb.old_files import (
    adopted_files,
    missing_include_patterns,
    remaining_files,
    removed_files,
)
from roles.lb.own_settings import certificate_error
from roles.lb.own_site import with_host_files
from roles.lb.ownership import own_files
from roles.lb.paths import LbPaths, nginx_default_file
from roles.lb.settings import LbSettings
from roles.lb.upstream import is_upstream


def nginx_clashes(settings: LbSettings, facts: LbFacts) -> Iterator[str]:
    """Yield an error message, with a remedy, for each conflict with existing nginx files."""
    if settings.own_site:
        for ours in settings.own_site.sites:
            yield from _operator_block_clashes(settings, facts, ours)
        own_site = with_host_files(settings.own_site, remaining_files(settings, facts))
        yield from filter(None, [certificate_error(settings, own_site)])
    else:
        for port, tls in settings.listen_ports.items():
            for site in _other_sites_on_port(settings, facts, port):
                yield from _clashes_at(settings, site, port, tls)
    yield from _https_address_clashes(settings, facts)
    own = {*own_files(settings.paths, facts.entries), *removed_files(settings, facts)}
    for upstream in facts.nginx_upstreams:
        if upstream.file not in own and is_upstream(settings.app_name, upstream.name):
            yield (
                f"{upstream.file} has an nginx upstream {upstream.name}, which the app's files "
                "define too: choose another app_name."
            )
    if not adopted_files(settings, facts) and (
        missing := missing_include_patterns(settings, facts)
    ):
        lines = " ".join(f"include {pattern};" for pattern in missing)
        yield (
            f"nginx would not read the site's files: add `{lines}` at the end of the http block in "
            f"{LbPaths.nginx_conf}."
        )


def added_tls_error(settings: LbSettings, facts: LbFacts) -> str | None:
    """Return an error if a deploy would remove HTTPS that someone has configured on the host.

    For example, `certbot --nginx` adds HTTPS directives to the site file that the kit has
    installed. The next deploy would overwrite that file, and the directives would be lost.
    """
    own = own_files(settings.paths, facts.entries)
    if settings.paths.own_site_file not in facts.edited_by_hand:
        own.remove(settings.paths.own_site_link)
    ports = [port for site in facts.nginx_sites if site.file in own for port in site.tls_at]
    if not ports or settings.uses_tls or facts.redirects_to_tls:
        return None
    if settings.nginx_site:
        return (
            f"HTTPS at port {ports[0]} was added to {settings.paths.own_site_file} on the host, "
            "and "
            f"the kit would switch it off: add the same lines to {settings.nginx_site}."
        )
    return (
        f"HTTPS at port {ports[0]} was added to {settings.paths.site_file} by hand, and the kit "
        'would switch it off: set tls = "files" with the certificate on the host (docs/growing.md).'
    )


def displaced_defaults(settings: LbSettings, facts: LbFacts) -> Iterator[str]:
    """Yield a warning for each site that will stop being the implicit default server of a port."""
    if settings.nginx_site:
        return
    for port in settings.listen_ports:
        others = _other_sites_on_port(settings, facts, port)
        if others and not any(port in site.default_at for site in facts.nginx_sites):
            yield (
                f"nginx's site {others[0].file} will get only the requests for its own names at "
                f"port {port}. It currently also gets the requests for unknown host names. To keep "
                "that, make it the default_server"
                f"{'' if settings.server_names else ', and set server_names'}."
            )


def ports_without_default(settings: LbSettings, facts: LbFacts) -> list[int]:
    if not settings.server_names:
        return []
    others = [
        site
        for port in settings.listen_ports
        for site in _other_sites_on_port(settings, facts, port)
    ]
    taken = {port for site in others for port in site.default_at}
    if settings.https_address:
        taken.add(settings.https_port)
    return [port for port in settings.listen_ports if port not in taken]


def unused_defaults(settings: LbSettings, facts: LbFacts) -> list[str]:
    """Return the files of the kit's default servers for ports that no site uses any more."""
    ports = {settings.http_port, settings.https_port}
    ports -= set() if settings.nginx_site else settings.listen_ports.keys()
    return [
        nginx_default_file(p) for p in sorted(ports) if not _other_sites_on_port(settings, facts, p)
    ]


def _other_sites_on_port(settings: LbSettings, facts: LbFacts, port: int) -> list[NginxSite]:
    """Return the sites on a port, excluding this app's site and the kit's default server.

    Debian's stock default site is excluded too.
    """
    excluded = {*own_files(settings.paths, facts.entries), nginx_default_file(port)}
    excluded.update(adopted_files(settings, facts))
    if facts.debians_site:
        excluded.add(LbPaths.default_site_link)
    return [site for site in facts.nginx_sites if site.file not in excluded and port in site.ports]


def _operator_block_clashes(settings: LbSettings, facts: LbFacts, ours: NginxSite) -> Iterator[str]:
    """Yield the conflicts of a server block in the operator's file (nginx_site) with other sites.

    `nginx -t` doesn't catch all of these conflicts. For example, nginx only warns about a duplicate
    server name, and then sends one site's visitors to the other site.
    """
    for port in sorted(ours.ports):
        for site in _other_sites_on_port(settings, facts, port):
            for name in sorted({*(site.names or ["_"])} & {*(ours.names or ["_"])}):
                is_default = name == "_" and port in site.default_at | ours.default_at
                if not is_default:
                    yield (
                        f"nginx's site {site.file} has the name {name} at port {port}, and so has "
                        f"{ours.file}: change the name in nginx_site."
                    )
            if (port in site.tls_at) != (port in ours.tls_at):
                yield (
                    f"only one of nginx's site {site.file} and {ours.file} uses TLS at port "
                    f"{port}: all sites of a port must agree, so choose another port."
                )


def _https_address_clashes(settings: LbSettings, facts: LbFacts) -> Iterator[str]:
    """Yield an error if the site needs the HTTPS port's default server, but can't have it."""
    port, address = settings.https_port, settings.https_address
    others = _other_sites_on_port(settings, facts, port) if address else []
    if settings.nginx_site and address != settings.site_host:
        # The operator's blocks may list an address only as an alias, which no visitor uses.
        return
    if settings.nginx_site and others:
        # The kit's default server stays for the other sites, and rejects the handshake.
        others += [site for site in facts.nginx_sites if site.file == nginx_default_file(port)]
    for site in others:
        if port in site.default_at:
            yield (
                f"nginx's site {site.file} is the default_server of port {port}, so it would get "
                f"the TLS handshakes for {address}, because clients send no server name for an IP "
                "address: give the app a host name instead, or choose another https_port."
            )


def _clashes_at(settings: LbSettings, site: NginxSite, port: int, tls: bool) -> Iterator[str]:
    elsewhere = f"or choose another {'https_port' if tls else 'http_port'}."
    claimed = sorted(set(site.names).intersection(settings.server_names))
    if claimed:
        yield (
            f"nginx's site {site.file} has the name {claimed[0]} at port {port}, and server_names "
            f"has it too: give the app another name in server_names, {elsewhere}"
        )
    if not settings.server_names and port in site.default_at:
        yield (
            f"nginx's site {site.file} is the default_server of port {port}, which the app's site "
            f"must be without server_names: set server_names, {elsewhere}"
        )
    if site.is_for_any_name and port not in site.default_at:
        yield (
            f"nginx's site {site.file} has no server_name at port {port}, so it would get no "
            "requests next to the app's site: make it the default_server and set server_names, "
            f"{elsewhere}"
        )
    for what, theirs, ours in (
        ("TLS", port in site.tls_at, tls),
        ("the PROXY protocol", port in site.proxied_at, settings.proxy_protocol),
    ):
        if theirs != ours:
            uses = "uses" if theirs else "does not use"
            yield (
                f"nginx's site {site.file} {uses} {what} at port {port}, but the app's site "
                f"{'does' if ours else 'does not'}: all sites of a port must agree, so change the "
                f"app's settings, {elsewhere}"
            )
