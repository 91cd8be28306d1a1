"""Renders the app's nginx site, its error pages, and the default server for unknown hosts."""

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import cast

from roles.engine.member import Member
from roles.engine.templates import TEMPLATES, render
from roles.lb.completed_site import CompletedSite, complete
from roles.lb.inherited import resets
from roles.lb.nginx_features import HostNginx
from roles.lb.own_pages import read_own_page
from roles.lb.own_site import OwnSite, public_listens, streams_bodies, with_host_files
from roles.lb.settings import LbSettings, PageStatus
from roles.lb.tls_paths import TlsPaths
from roles.lb.tls_settings import TLS_CIPHERS
from roles.lb.upstream import INNER, KEEPALIVE_SUFFIX, NO_KEEPALIVE_SUFFIX, variable_name
from roles.site import FORM_ALLOWANCE_MB, HEADER_BUFFER_KB, HEADER_BUFFERS, UPLOAD_MB

# The Retry-After header of error pages.
RETRY_AFTER_SECONDS = 60
ERROR_PAGES = (413, 429, 502, 503)
# nginx's worker_shutdown_timeout is this factor times the setting drain_timeout. The timeout is
# long because it affects all app servers. For example, the kit reloads nginx to take app1 out of
# rotation. When the timeout expires, the old workers also abort any unfinished upload to app2.
WORKER_SHUTDOWN_FACTOR = 10
# How long a WebSocket may be idle.
STREAM_SECONDS = 3600
# The most bytes of one response that nginx buffers on disk.
BUFFER_LIMIT = 128 * 2**20
# A name, an IPv4 address, or an IPv6 address in brackets.
ANY_HOST = r"[\w.-]+|\[[0-9A-Fa-f:.]+\]"
# The parts of a raw path that nginx and the app may resolve differently.
AMBIGUOUS_PARTS = (
    # A dot segment. nginx resolves it, but Spring matches the path as it was sent.
    r"(/|%2f)(\.|%2e){1,2}([/;?]|%2f|%3b|$)",
    # An encoded slash in a path parameter. nginx ends the parameter there, but Tomcat doesn't.
    r";[^/?;]*%2f",
    # A backslash, which some servers take for a slash.
    r"\x5c|%5c",
    # A number sign, at which nginx ends the path.
    r"\x23",
)


def listens(
    settings: LbSettings, nginx: HostNginx, port: int, *, is_default: bool, tls: bool
) -> list[str]:
    """Return the values of `listen` for a port, one for each IP version of the host."""
    options = {
        "ssl": tls,
        "http2": tls and not nginx.has_http2_directive,
        "proxy_protocol": settings.proxy_protocol,
        "default_server": is_default,
    }
    enabled = [option for option, is_on in options.items() if is_on]
    addresses = [str(port), f"[::]:{port}"] if nginx.ipv6 else [str(port)]
    return [" ".join([address, *enabled]) for address in addresses]


def render_default(settings: LbSettings, nginx: HostNginx, port: int) -> str:
    """Return the default server block of a port, for requests with unknown host names.

    All apps on the port share this block, so its text must be the same for each app. Only HTTPS
    for an IP address needs a block with the site's certificate, which is part of the site's file.
    """
    tls = settings.listen_ports[port]
    certificate, key = settings.certificate_files(settings.paths.certificate_file)
    return render(
        "nginx/conf.d/session-cluster-default.conf.j2",
        port=port,
        tls=tls,
        certificate=certificate if settings.https_address else "",
        certificate_key=key,
        listens=listens(settings, nginx, port, is_default=True, tls=tls),
        http2_directive=nginx.has_http2_directive,
        tls_ciphers=TLS_CIPHERS,
        ticket_key=TlsPaths.ticket_key,
        header_buffers=HEADER_BUFFERS,
        header_buffer_kb=HEADER_BUFFER_KB,
    )


def error_page(status: int, own: Mapping[PageStatus, str]) -> str:
    """Return the operator's page for a status if `own` has a path for it, else the default page."""
    page = own.get(cast(PageStatus, str(status)))
    if not page:
        return (TEMPLATES / f"nginx/html/{status}.html").read_text(encoding="utf-8")
    return read_own_page(page)


@dataclass(frozen=True, kw_only=True)
class SiteState:
    """The inputs of the site's templates that don't come straight from the settings.

    `actuators` are Actuator's URL paths, which nginx blocks. `static` selects the version of the
    static files that nginx serves (see the setting static_folder).

    `certificate_sum` and `ticket_sum` are the checksums of the certificate and the TLS ticket key.
    Both are written into the site's file. A new certificate or key thus changes that file, which
    makes the deploy reload nginx.

    `holds_long` raises the limit on how long nginx delays requests while the app restarts. The flag
    is set when the app must stop on all servers for an incompatible database migration.
    """

    maintenance: bool
    actuators: Collection[str]
    certificate_sum: str = ""
    ticket_sum: str = ""
    holds_long: bool = False
    static: str = ""
    # The app's own limit, which counts unless the setting upload_limit_mb is set.
    upload_limit_mb: int = UPLOAD_MB


def render_site(
    settings: LbSettings, peers: Sequence[Member], nginx: HostNginx, state: SiteState
) -> str:
    """Return the nginx site of a load balancer; `peers` are the other load balancers."""
    site = render("nginx/sites-available/site.conf.j2", **_values(settings, peers, nginx, state))
    if settings.https_address and not settings.nginx_site:
        site += f"\n{render_default(settings, nginx, settings.https_port)}"
    return site


def render_own_site(
    settings: LbSettings, peers: Sequence[Member], nginx: HostNginx, state: SiteState
) -> CompletedSite | None:
    """Return the operator's nginx file with the kit's additions; None if nginx_site isn't set."""
    own = _own_site(settings, nginx)
    return complete(own, settings, _values(settings, peers, nginx, state)) if own else None


def _own_site(settings: LbSettings, nginx: HostNginx) -> OwnSite | None:
    return settings.own_site and with_host_files(settings.own_site, nginx.files)


def _inner_values(own: OwnSite) -> dict[str, object]:
    """Return the extra template variables for a site with the operator's nginx file (nginx_site).

    The operator's server blocks proxy requests to an inner server block that the kit renders. The
    inner block must accept every request that the operator allows. Its limits are therefore at
    least as high as the limits in the operator's file.
    """
    count, size_kb = own.header_buffers
    return {
        "resets": resets(own),
        "streams_bodies": any(streams_bodies(each.location) for each in own.passes),
        # Leave room for the headers that the kit adds.
        "header_buffers": max(HEADER_BUFFERS, count + 1),
        "header_buffer_kb": max(HEADER_BUFFER_KB, size_kb + 1),
    }


def _has_plain_port(own: OwnSite) -> bool:
    """Return whether the operator's file serves HTTP. Behind a CDN, it may serve only HTTPS."""
    return any(
        "ssl" not in each.options for server in own.servers for each in public_listens(server)
    )


def _request_variables(settings: LbSettings) -> dict[str, str]:
    """Return the nginx variables that describe the original request, such as its scheme and host.

    "peer" is the address that connected to nginx, which may be a proxy. With nginx_site, the
    operator's server block passes these values to the kit's block in request headers.
    """
    variable = f"${variable_name(settings)}"
    if settings.nginx_site:
        return {name: f"$http_sessioncluster{name}" for name in ("peer", "scheme", "host")}
    own = {name: f"{variable}_{name}" for name in ("scheme", "host", "port")}
    return {**own, "peer": "$realip_remote_addr"}


def _values(
    settings: LbSettings, peers: Sequence[Member], nginx: HostNginx, state: SiteState
) -> dict[str, object]:
    paths, own = settings.paths, _own_site(settings, nginx)
    own_timeout = own.longest_timeout if own else 0
    certificate, key = settings.certificate_files(paths.certificate_file)
    others = [peer.url_address for peer in peers]
    old_workers_seconds = WORKER_SHUTDOWN_FACTOR * settings.drain_timeout

    def site_listens(port: int, tls: bool) -> list[str]:
        return listens(settings, nginx, port, is_default=not settings.server_names, tls=tls)

    values = dict(
        **paths.variables,
        is_inner=bool(own),
        inner=INNER,
        kept=KEEPALIVE_SUFFIX,
        once=NO_KEEPALIVE_SUFFIX,
        asked=_request_variables(settings),
        read_timeout=max(settings.read_timeout, own_timeout),
        stream_timeout=f"{own_timeout}s" if own_timeout > STREAM_SECONDS else "1h",
        settings=settings,
        nginx=nginx,
        site=state,
        variable=variable_name(settings),
        old_workers_seconds=old_workers_seconds,
        hold_seconds=max(settings.readiness_timeout, old_workers_seconds * state.holds_long),
        tls=settings.uses_tls,
        acme=settings.tls == "acme",
        acme_others=others if settings.tls == "acme" else [],
        has_plain_port=not own or _has_plain_port(own),
        listens=site_listens(settings.visitor_port, settings.uses_tls),
        plain_listens=site_listens(settings.http_port, tls=False),
        check_listens=listens(settings, nginx, settings.http_port, is_default=False, tls=False),
        server_names=" ".join(settings.server_names) or "_",
        host_pattern=_host_pattern(settings.server_names),
        fallback_host=settings.site_host or "$server_addr",
        certificate=certificate,
        certificate_key=key,
        tls_ciphers=TLS_CIPHERS,
        header_buffers=HEADER_BUFFERS,
        header_buffer_kb=HEADER_BUFFER_KB,
        buffer_limit=BUFFER_LIMIT,
        streams_bodies=False,
        body_limit_mb=(settings.upload_limit_mb or state.upload_limit_mb) + 2 * FORM_ALLOWANCE_MB,
        shorter_hsts=_smaller_numbers_pattern(settings.hsts_seconds),
        retry_after=RETRY_AFTER_SECONDS,
        actuators=_actuator_pattern(state.actuators, settings.public_endpoints),
        disguised_actuators=_disguised_actuator_pattern(state.actuators),
    )
    return values | _inner_values(own) if own else values


def _host_pattern(names: Collection[str]) -> str:
    """Return a regular expression for the host names that a trusted proxy may forward."""
    name = "|".join(re.escape(name).replace(r"\*", r"[\w.-]+") for name in names)
    return rf"({name or ANY_HOST})(:\d+)?"


def _smaller_numbers_pattern(number: int) -> str:
    """Return a regular expression for the numbers below `number`, which nginx can't compare."""
    digits = str(number)
    with_fewer_digits = rf"\d{{0,{len(digits) - 1}}}"
    with_a_lower_digit = (
        rf"{digits[:place]}[0-{int(digit) - 1}]\d{{{len(digits) - place - 1}}}"
        for place, digit in enumerate(digits)
        if digit != "0"
    )
    return "|".join([with_fewer_digits, *with_a_lower_digit])


def _actuator_pattern(actuators: Collection[str], public: Collection[str]) -> str:
    """Return a regular expression that matches Actuator's URL paths and their subpaths.

    nginx blocks the matching requests. The expression also matches variants that the app treats as
    the same path, such as //actuator and /actuator;x. It doesn't match longer names, such as
    /actuators. An endpoint listed in `public` is allowed, but only under its exact path.
    """
    parameters = "(;[^/]*)?"
    slash = f"{parameters}(/{parameters})+"
    paths = [slash.join(map(re.escape, path.strip("/").split("/"))) for path in sorted(actuators)]
    exact = [re.escape(f"{path}/{name}") for path in sorted(actuators) for name in public]
    unless = rf"(?!({'|'.join(exact)})\z)" if exact else ""
    return rf"^{unless}(/{parameters})+({'|'.join(paths)})([;/]|$)|/\.\.?;" if paths else ""


def _disguised_actuator_pattern(actuators: Collection[str]) -> str:
    """Return a regular expression for raw request URIs that may be Actuator's only for the app.

    nginx matches locations against the decoded and resolved path, but sends the app the raw one.
    For example, /actuator;%2f..%2fx/env is /x/env for nginx, and /actuator/env for Tomcat.

    Instead of imitating each server's parser, the expression matches every ambiguous path that
    contains the last segment of Actuator's path. Other ambiguous paths still reach the app.
    """
    names = sorted({path.rpartition("/")[2] for path in actuators})
    spellings = ("".join(f"({re.escape(c)}|%{ord(c):02x})" for c in name) for name in names)
    return rf"^(?=[^?]*?({'|'.join(spellings)}))[^?]*?({'|'.join(AMBIGUOUS_PARTS)})"
