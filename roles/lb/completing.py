"""Adds to the operator's nginx file what the kit's server block needs from it.

Only completed locations name the socket's upstream. So no location can pass on a visitor's own
version of the headers that the kit's block trusts.
"""

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from roles.engine.templates import render
from roles.lb.editing import Edit, adding, edited, replacing
from roles.lb.own_routes import moved_prefix
from roles.lb.own_settings import needs_certificate
from roles.lb.own_site import TIMEOUTS, OwnSite, Pass
from roles.lb.syntax import Directive, parse
from roles.lb.upstream import INNER

# The kit's block sets these for the app.
STANDARD = re.compile(r"(?i)host|connection|upgrade|x-real-ip|x-forwarded-(for|host|port|proto)")
# Values that say less than the kit's own, which know the port and trusted_proxies.
USUAL = re.compile(r"(?i)\$(host(:\$server_port)?|scheme|server_port|proxy_host)|.*\$\{?http_.*")
BUFFERS = ("proxy_buffer_size", "proxy_buffers", "proxy_busy_buffers_size")


@dataclass(frozen=True)
class Completed:
    """The file for the load balancers; `origins` has the operator's line for each of its own."""

    text: str
    origins: list[int]

    def located(self, message: str, installed: str, path: str) -> str:
        """Return nginx's message with the operator's path and line instead of `installed`."""

        def place(found: re.Match[str]) -> str:
            return f"{path}:{self.origins[min(int(found[1]), len(self.origins)) - 1]}"

        return re.sub(rf"{re.escape(installed)}:(\d+)", place, message)


def complete(own: OwnSite, values: Mapping[str, object]) -> Completed:
    """Return the completed file; `values` are those of the site's templates."""

    def rendered(name: str, **more: object) -> str:
        return render(f"nginx/sites-available/own-site/{name}.conf.j2", **values, **more)

    def added(block: Directive, text: str) -> Edit:
        lines = [line.removeprefix("    ") for line in text.splitlines() if line.strip()]
        return adding(own.text, block, lines and ["# Added by the deploy:", *lines, "# Yours:"])

    edits = [Edit(0, 0, rendered("start")), Edit(len(own.text), len(own.text), rendered("end"))]
    for server in own.servers:
        has_include = bool(server.named("include"))
        text = rendered(
            "server",
            needs_certificate=needs_certificate(server),
            has_include=has_include,
            has_real_ip=bool(server.inherited("set_real_ip_from", "real_ip_header")),
            has_challenges=any("acme-challenge" in "".join(e.values) for e in server.children),
        )
        edits.append(added(server, _without(text, server)))
    for each in {each.location: each for each in own.passes}.values():
        edits.append(added(each.location, rendered("location", **_location_values(own, each))))
        edits += map(replacing, each.location.named(*TIMEOUTS, "proxy_next_upstream"))
    edits += [_to_socket(own, each) for each in own.passes]
    return Completed(*edited(own.text, edits))


def _without(text: str, server: Directive) -> str:
    """Remove the TLS options that the operator has set too, since nginx accepts each only once."""
    own = [each for each in parse(text).children if each.name.startswith("ssl_")]
    return edited(text, [replacing(each) for each in own if server.inherited(each.name)])[0]


def _to_socket(own: OwnSite, each: Pass) -> Edit:
    url = f"http://{own.app_name}"
    start = own.text.index(url, each.directive.start)
    return Edit(start, start + len(url), url + INNER)


def _location_values(own: OwnSite, each: Pass) -> dict[str, object]:
    location = each.location
    headers = list(_headers(location))
    values = {header.value.lower(): "".join(header.values[1:2]) for header in headers}
    has_host = "host" in values or any(map(_includes_headers, location.outward()))
    return {
        # A block that sets one header inherits none.
        "inherited_headers": [
            own.text[header.start : header.end]
            for header in headers
            if header.parent is not location and not STANDARD.fullmatch(header.value)
        ],
        "given": {
            name: value.replace('"', r"\"")
            for name, value in values.items()
            if value and not USUAL.fullmatch(value)
        },
        "has_upgrade": any(h.parent is location and h.value.lower() == "upgrade" for h in headers),
        "has_version": bool(location.named("proxy_http_version")),
        "has_body_limit": bool(location.inherited("client_max_body_size")),
        "has_buffers": bool(location.inherited(*BUFFERS)),
        "has_buffering": bool(location.inherited("proxy_buffering", "proxy_cache", "proxy_store")),
        "prefixes": None
        if has_host or location.inherited("proxy_redirect")
        else moved_prefix(each),
    }


def _includes_headers(block: Directive) -> bool:
    """Return whether a block includes Debian's file with the standard headers."""
    return any(each.value.endswith("proxy_params") for each in block.named("include"))


def _headers(location: Directive) -> Iterator[Directive]:
    for block in location.outward():
        yield from block.named("proxy_set_header")
        if block.named("proxy_set_header") or _includes_headers(block):
            return
