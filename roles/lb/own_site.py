"""Parses the operator's own server blocks (`nginx_site`), which proxy to the kit's server block.

visitors -> the operator's server block -> a Unix socket -> the kit's server block -> the app
"""

import re
from collections.abc import Collection
from dataclasses import dataclass, replace
from functools import cache, cached_property
from pathlib import Path

from roles.engine.errors import RefusedError
from roles.engine.text_files import decoded
from roles.lb.existing_sites import Listen, NginxSite, http_blocks, listens_of, site_of
from roles.lb.includes import NginxFiles, in_configuration
from roles.lb.syntax import Directive, kilobytes_in, parse, seconds_in

MOST_BYTES = 2**20
# Nested blocks are processed recursively, so Python's stack limits their depth.
MOST_LEVELS = 100
TIMEOUTS = ("proxy_read_timeout", "proxy_send_timeout")


@dataclass(frozen=True)
class AppProxyPass:
    """A `proxy_pass` to the app. `path` is the part of the URL after the upstream's name."""

    directive: Directive
    location: Directive
    server: Directive
    path: str


@dataclass(frozen=True)
class OwnSite:
    """The operator's nginx file, which reaches the app with `proxy_pass http://<app_name>`.

    `files` optionally holds the other nginx files of a load balancer. The parser uses these files
    to resolve `include` directives and to find inherited directives.
    """

    path: str
    text: str
    app_name: str
    files: NginxFiles = ()

    @cached_property
    def tree(self) -> Directive:
        return in_configuration(self.text, self.files)

    @cached_property
    def servers(self) -> list[Directive]:
        return [each for each in http_blocks(self.tree, "server") if not each.file]

    @cached_property
    def passes(self) -> list[AppProxyPass]:
        to_app = re.compile(rf"http://{re.escape(self.app_name)}([/$].*|)", re.DOTALL)
        return [
            AppProxyPass(directive, location, server, found[1])
            for server in self.servers
            for directive in server.below("proxy_pass")
            if not directive.file
            and (found := to_app.fullmatch(directive.value))
            and (location := directive.around("location"))
        ]

    @cached_property
    def app_servers(self) -> list[Directive]:
        """The server blocks through which visitors reach the app, those with TLS first."""
        found = dict.fromkeys(each.server for each in self.passes if public_listens(each.server))
        return sorted(found, key=lambda server: not has_tls(server))

    @property
    def listens(self) -> list[Listen]:
        return [each for server in self.servers for each in listens_of(server)]

    @property
    def public_ports(self) -> list[str]:
        """The ports that other machines connect to, such as 443/tcp."""
        public = (each for each in self.listens if not each.is_local)
        return sorted({f"{e.port}/{'udp' if 'quic' in e.options else 'tcp'}" for e in public})

    @property
    def sites(self) -> list[NginxSite]:
        return [site_of(self.path, server) for server in self.servers]

    @cached_property
    def longest_timeout(self) -> int:
        """The file's longest proxy timeout for the app, in seconds; 0 if it sets none."""
        found = (each.location.inherited(name) for each in self.passes for name in TIMEOUTS)
        return max((seconds_in(each.value) for limits in found for each in limits), default=0)

    @cached_property
    def header_buffers(self) -> tuple[int, int]:
        """The largest buffer count and buffer size (in KB) that the operator has set for headers.

        For example, `large_client_header_buffers 4 16k` and `proxy_buffer_size 32k` give (4, 32).
        """
        # Also search the server blocks that don't proxy to the app. One of them may be the port's
        # default server. nginx may read any request's headers with the default server's buffers.
        limits = [each.values for each in self.tree.below("large_client_header_buffers")]
        counts = [int(each[0]) for each in limits if each and each[0].isdecimal()]
        sizes = [each[-1] for each in limits if each]
        sizes += [each.value for each in self.tree.below("proxy_buffer_size")]
        return max(counts, default=0), max(map(kilobytes_in, sizes), default=0)

    def place(self, directive: Directive) -> str:
        line = self.text.count("\n", 0, directive.start) + 1
        return f"{self.path}:{line}"


def public_listens(server: Directive) -> list[Listen]:
    return [each for each in listens_of(server) if not each.is_local and "quic" not in each.options]


def streams_bodies(location: Directive) -> bool:
    return any(each.value == "off" for each in location.inherited("proxy_request_buffering"))


def other_backends_in(location: Directive, of_app: Collection[Directive]) -> list[Directive]:
    """Return the locations nested in `location` that proxy to a backend other than the app."""
    nested = (each for each in location.named("location") if not each.file and each not in of_app)
    return [each for each in nested if any(each.below("proxy_pass"))]


def has_tls(server: Directive) -> bool:
    return any("ssl" in each.options for each in listens_of(server))


@cache
def with_host_files(own: OwnSite, files: NginxFiles) -> OwnSite:
    """Return a copy of `own` that is parsed together with a load balancer's other nginx files."""
    return replace(own, files=files)


def _refuse_deep_nesting(own: OwnSite) -> None:
    blocks = [parse(own.text)]
    for _ in range(MOST_LEVELS + 1):
        blocks = [child for block in blocks for child in block.children if child.inside]
    if blocks:
        raise RefusedError(
            f"{own.place(blocks[0])} (nginx_site) opens a block at level {MOST_LEVELS + 1}: "
            f"expected at most {MOST_LEVELS} levels. Add any missing }}, or nest fewer blocks."
        )


@cache
def read_own_site(path: str, app_name: str) -> OwnSite:
    """Read the file, cached so that all hosts get the same text; raises RefusedError."""
    file = Path(path)
    try:
        if file.is_file() and file.stat().st_size <= MOST_BYTES:
            own = OwnSite(path, decoded(file.read_bytes(), f"{path} (nginx_site)"), app_name)
            _refuse_deep_nesting(own)
            return own
        found = "it is larger than 1 MB" if file.is_file() else "this machine has no such file"
    except OSError as error:
        found = f"it can't be read ({error.strerror})"
    raise RefusedError(f"nginx_site is {path!r}: expected a file with server blocks, but {found}.")
