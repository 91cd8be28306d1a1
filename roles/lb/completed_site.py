"""Completes the operator's nginx file (`nginx_site`) with the directives that the kit needs.

A request passes through two server blocks. The operator's block receives the request and proxies it
to a Unix socket. The kit's block listens on that socket and proxies the request to the app.

The kit's block trusts certain request headers, such as the header with the visitor's address. A
visitor could forge these headers. So this module adds directives that overwrite the headers before
the request reaches the socket.
"""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from roles.engine.templates import render
from roles.lb.editing import Edit, adding, edited, replacing
from roles.lb.inherited import BEFORE_ALL_MAPS
from roles.lb.own_headers import forwarded_headers, origin, stated_headers
from roles.lb.own_routes import moved_prefix
from roles.lb.own_settings import needs_certificate, offers_tls
from roles.lb.own_site import TIMEOUTS, AppProxyPass, OwnSite, other_backends_in, streams_bodies
from roles.lb.settings import LbSettings
from roles.lb.syntax import Directive, parse, word
from roles.lb.tls_settings import KNOWN_TO_NGINX
from roles.lb.upstream import INNER, variable_name

# The headers that the kit sets in each location for the app. If the operator has set such a header
# too, own_headers.py decides whether the operator's value is used.
KITS_HEADERS = re.compile(
    r"(?i)host|connection|forwarded|x-real-ip|x-forwarded-(for|host|port|proto|prefix|ssl)"
)
# The directives that the kit overrides in each location for the app. The values are nginx's
# defaults, which `_undo_overrides` needs.
REPLACED = {
    **dict.fromkeys(TIMEOUTS, "60s"),
    "proxy_next_upstream": "error timeout",
    "proxy_http_version": "1.0",
}
# The statuses that nginx generates if the app doesn't respond.
GATEWAY_ERROR_STATUSES = ("502", "504")
# If the operator sets any of these buffer sizes, the kit adds no buffer sizes, because nginx would
# reject an inconsistent combination.
BUFFERS = (
    "proxy_buffer_size",
    "proxy_buffers",
    "proxy_busy_buffers_size",
    "proxy_temp_file_write_size",
)


@dataclass(frozen=True)
class CompletedSite:
    """The completed file. For each line of `text`, `origins` has the line number in nginx_site."""

    text: str
    origins: list[int]

    def located(self, message: str, installed: str, path: str) -> str:
        """Translate the file name and line numbers in an error message from nginx.

        nginx refers to the completed file, whose path on the host is `installed`. The result refers
        to the matching lines of the operator's original file, `path`.
        """

        def place(found: re.Match[str]) -> str:
            return f"{path}:{self.origins[min(int(found[1]), len(self.origins)) - 1]}"

        return re.sub(rf"{re.escape(installed)}:(\d+)", place, message)


class OperatorErrorPages:
    """Makes nginx serve the operator's `error_page` if the app doesn't respond.

    nginx generates the 502 or 504 in the kit's server block. The operator's block would receive
    that error as an ordinary proxied response, which doesn't trigger `error_page`.

    So the kit adds a named location to the operator's block. The location has a copy of the
    operator's `error_page` directives, and returns the error status itself. When the error occurs,
    the kit's block sends the request to that location with an X-Accel-Redirect header.
    """

    def __init__(self, own: OwnSite, settings: LbSettings) -> None:
        self.variable = variable_name(settings)
        self.statuses = () if "502" in settings.error_pages else GATEWAY_ERROR_STATUSES
        # Locations such as / and /api may have different error pages, and then need separate named
        # locations: @shop_502_0 and @shop_502_1. `numbers[server][pages]` is the last number in
        # such a name, for a server block and a location's `error_page` directives.
        self.numbers: dict[Directive, dict[tuple[Directive, ...], int]] = {}
        for each in own.passes:
            of_server = self.numbers.setdefault(each.server, {})
            of_server.setdefault(tuple(each.location.inherited("error_page")), len(of_server))

    def _names(self, pages: tuple[Directive, ...], number: int) -> dict[str, str]:
        handled = {status for page in pages for status in page.values[:-1]}
        return {s: f"@{self.variable}_{s}_{number}" for s in self.statuses if s in handled}

    def of_location(self, each: AppProxyPass) -> dict[str, str]:
        """Map 502 and 504 to their named locations, if the operator has pages for them."""
        pages = tuple(each.location.inherited("error_page"))
        return self._names(pages, self.numbers[each.server][pages])

    def of_server(self, server: Directive) -> list[tuple[str, str, list[str]]]:
        """Return each named location, with its status and its `error_page` directives."""
        return [
            (name, status, [page.written for page in pages])
            for pages, number in self.numbers.get(server, {}).items()
            for status, name in self._names(pages, number).items()
        ]


def complete(own: OwnSite, settings: LbSettings, values: Mapping[str, object]) -> CompletedSite:
    """Return the completed file; `values` are the variables for the site's templates."""

    def rendered(name: str, **more: object) -> str:
        return render(f"nginx/sites-available/own-site/{name}.conf.j2", **values, **more)

    def added(block: Directive, text: str) -> Edit:
        lines = [line.removeprefix("    ") for line in text.splitlines() if line.strip()]
        return adding(own.text, block, lines and ["# Added by the deploy:", *lines, "# Yours:"])

    edits = [Edit(0, 0, rendered("start")), Edit(len(own.text), len(own.text), rendered("end"))]
    edits += [replacing(each) for each in own.tree.named(*BEFORE_ALL_MAPS) if not each.file]
    passes = {each.location: each for each in own.passes}
    pages = OperatorErrorPages(own, settings)
    for server in own.servers:
        text = rendered(
            "server", **_server_values(server, settings), own_pages=pages.of_server(server)
        )
        edits.append(added(server, _without_duplicate_tls_options(text, server)))
    for location, each in passes.items():
        location_values = _location_values(each, settings)
        text = rendered("location", **location_values, own_pages=pages.of_location(each))
        edits += [added(location, text), *_removal_edits(location)]
        for nested in other_backends_in(location, passes):
            edits.append(added(nested, "\n".join(_undo_overrides(nested))))
    edits += [_to_socket(own, each, settings) for each in own.passes]
    return CompletedSite(*edited(own.text, edits))


def _server_values(server: Directive, settings: LbSettings) -> dict[str, object]:
    if settings.has_certificate_on_hosts:
        is_known = settings.tls_certificate != KNOWN_TO_NGINX
        gets_certificate = is_known and needs_certificate(server)
    else:
        gets_certificate = offers_tls(server) and not _operator_sets(server, "ssl_certificate")
    return {
        "needs_certificate": gets_certificate,
        "has_include": bool(server.named("include")),
        "has_real_ip": sets_real_ip(server),
        "has_challenges": any("acme-challenge" in "".join(e.values) for e in server.children),
    }


def sets_real_ip(server: Directive) -> bool:
    return _operator_sets(server, "set_real_ip_from", "real_ip_header")


def _operator_sets(server: Directive, *names: str) -> bool:
    """Return whether nginx_site sets one of these directives for a server block.

    Directives inherited from other files are ignored, so that the kit's settings override them.
    """
    return any(each.parent is server or not each.file for each in server.inherited(*names))


def _without_duplicate_tls_options(text: str, server: Directive) -> str:
    """Remove from `text` the TLS options that the operator has set; nginx rejects duplicates."""
    tls_options = [each for each in parse(text).children if each.name.startswith("ssl_")]
    return edited(
        text, [replacing(each) for each in tls_options if _operator_sets(server, each.name)]
    )[0]


def _to_socket(own: OwnSite, each: AppProxyPass, settings: LbSettings) -> Edit:
    """Return the edit that points a `proxy_pass` at the kit's server block.

    Two upstreams lead to that block, one with keepalive connections and one without. A reload can
    close a keepalive connection while a request is on its way, so only requests that are safe to
    retry may use keepalive. The new `proxy_pass` normally contains a variable that selects the
    upstream for each request.

    A variable can't be used in two cases. If the URL in `proxy_pass` has a literal path, nginx
    would replace the whole request URI with that path. If the location has `proxy_redirect
    default`, nginx would reject the file. In both cases, the new `proxy_pass` names the upstream
    without keepalive.
    """
    url = f"http://{own.app_name}"
    start = own.text.index(url, each.directive.start)
    has_plain_path = each.path and "$" not in each.path
    if has_plain_path or any(e.value == "default" for e in each.location.named("proxy_redirect")):
        return Edit(start, start + len(url), url + INNER)
    return Edit(start, start + len(url), f"http://${{{variable_name(settings)}_inner}}")


def _is_replaced(directive: Directive) -> bool:
    is_header = directive.name == "proxy_set_header" and KITS_HEADERS.fullmatch(directive.value)
    return bool(is_header) or directive.name in REPLACED


def _removal_edits(location: Directive) -> Iterator[Edit]:
    """Yield edits that remove the operator's versions of the directives that the kit sets.

    The kit doesn't edit included files. If an included file has such a directive, the `include`
    line is replaced with a copy of that file's remaining directives.
    """
    for each in (each for each in location.children if not each.file):
        included = [other for other in location.children if other.include is each]
        if _is_replaced(each):
            yield replacing(each)
        elif any(map(_is_replaced, included)):
            rest = (e for e in included if not _is_replaced(e) and e.name != "include")
            yield replacing(each, " ".join(other.written for other in rest))


def _undo_overrides(nested: Directive) -> Iterator[str]:
    """Yield directives that undo the kit's overrides in a nested location for another backend."""
    for name, default in {"proxy_set_header": "Host $proxy_host", **REPLACED}.items():
        if not nested.named(name):
            # Restore what the location inherited before the kit's edits, or else nginx's default.
            yield from [each.written for each in nested.inherited(name)] or [f"{name} {default};"]


def _location_values(each: AppProxyPass, settings: LbSettings) -> dict[str, object]:
    location, variable = each.location, f"${variable_name(settings)}"
    stated = stated_headers(location)
    headers = {
        **{f"SessionCluster{name}": value for name, value in origin(stated, variable).items()},
        "SessionClusterId": "stated" if "x-request-id" in stated else "",
        "SessionClusterBody": "streamed" if streams_bodies(location) else "",
        **forwarded_headers(stated, variable, bool(settings.trusted_proxies)),
    }
    return {
        "headers": {name: word(value) for name, value in headers.items()},
        # Repeat the headers from the enclosing blocks. Once the kit adds a `proxy_set_header` to
        # the location, nginx no longer lets the location inherit any.
        "inherited_headers": [
            header.written
            for header in location.inherited("proxy_set_header")
            if header.parent is not location and not _is_replaced(header)
        ],
        "has_upgrade": "upgrade" in stated,
        "has_body_limit": bool(location.inherited("client_max_body_size")),
        "has_buffers": bool(location.inherited(*BUFFERS)),
        "has_buffering": bool(location.inherited("proxy_buffering", "proxy_cache", "proxy_store")),
        "has_temp_file_limit": bool(location.inherited("proxy_max_temp_file_size")),
        "prefixes": None if "host" in stated else _redirected_prefix(each),
    }


def _redirected_prefix(each: AppProxyPass) -> tuple[str, str] | None:
    """Return the public path prefix and the app's path prefix, for a `proxy_redirect` directive.

    Return None if the location doesn't change the prefix, or already has a `proxy_redirect`. Also
    return None if only one prefix ends with a slash, because the directive would corrupt URLs. For
    example, replacing / with /shop would turn /login into /shoplogin.
    """
    prefixes = moved_prefix(each)
    if not prefixes or each.location.inherited("proxy_redirect"):
        return None
    outer, inner = prefixes
    return prefixes if outer.endswith("/") == inner.endswith("/") else None
