"""Finds the app behind nginx, and turns its server blocks into the operator's nginx file."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase
from ipaddress import ip_address
from posixpath import basename, dirname, join

from roles.engine.errors import RefusedError
from roles.engine.member import url_address
from roles.lb.editing import Edit, edited, replacing
from roles.lb.existing_sites import PLACE, PORT, http_blocks, names_of
from roles.lb.paths import LbPaths
from roles.lb.syntax import Directive, files_in, parse
from session_cluster.old_site.survey import OldHost, Process

TARGET = re.compile(r"http://([^/$]+)")
MOST_INCLUDES = 5
# Options of an upstream's server that change which one ip_hash chooses.
WEIGHTS = re.compile(r"weight=(?!1$)|down$")


@dataclass(frozen=True)
class Instance:
    """A JVM that nginx passes requests to, at `endpoint`."""

    host: OldHost
    process: Process
    address: str
    port: int

    @property
    def endpoint(self) -> str:
        return f"{url_address(self.address)}:{self.port}"


@dataclass(frozen=True)
class Route:
    """A proxy_pass to Java apps. `strangers` are servers of its upstream that weren't found."""

    file: str
    directive: Directive
    upstream: tuple[str, Directive] | None
    instances: list[Instance]
    strangers: list[str]

    @property
    def jar(self) -> str:
        return basename(self.instances[0].process.jar)

    @property
    def names(self) -> tuple[str, ...]:
        server = self.directive.around("server")
        return names_of(server) if server else ()

    @property
    def is_root(self) -> bool:
        location = self.directive.around("location")
        return bool(location and location.values == ["/"])


class Front:
    """The nginx of one host; `hosts` are all that its apps may run on."""

    def __init__(self, host: OldHost, hosts: Sequence[OldHost]) -> None:
        self.host, self._hosts = host, hosts
        self._files = files_in(host.survey.nginx)
        own = {f: text for f, text in self._files.items() if "Made by the deploy" not in text}
        self.texts = {file: self._with_includes(text).rstrip() + "\n" for file, text in own.items()}
        self.trees = {file: parse(text) for file, text in self.texts.items()}
        self.routes = [route for route in self._routes() if route.instances]

    def _with_includes(self, text: str, depth: int = 0) -> str:
        """Put in those included files that the kit must see, to complete the locations."""
        edits = []
        for include in parse(text).below("include") if depth < MOST_INCLUDES else ():
            pattern = join(dirname(LbPaths.nginx_conf), include.value)
            names = [name for name in self._files if fnmatchcase(name, pattern)]
            content = self._with_includes("".join(map(self._files.__getitem__, names)), depth + 1)
            is_needed = re.search(
                r"(?m)^[^#]*\b(proxy_|listen|server_name|ssl_certificate)", content
            )
            is_inside = depth or include.around("server")
            if is_needed and is_inside and not pattern.endswith("proxy_params"):
                edits.append(replacing(include, f"# From {include.value}:\n{content.strip()}\n"))
        return edited(text, edits)[0]

    def _routes(self) -> Iterator[Route]:
        upstreams = {
            block.value: (file, block)
            for file, tree in self.trees.items()
            for block in http_blocks(tree, "upstream")
        }
        for file, tree in self.trees.items():
            for directive in (
                d for s in http_blocks(tree, "server") for d in s.below("proxy_pass")
            ):
                if target := TARGET.match(directive.value):
                    upstream = upstreams.get(target[1])
                    servers = upstream[1].named("server") if upstream else []
                    places = [s.value for s in servers if "down" not in s.values] or [target[1]]
                    found = {place: self._instance(place) for place in places}
                    strangers = [place for place in places if not found[place]]
                    yield Route(
                        file, directive, upstream, [*filter(None, found.values())], strangers
                    )

    def _instance(self, place: str) -> Instance | None:
        parts = PLACE.fullmatch(place)
        name, port = (parts["address"] or "", int(parts["at"] or PORT)) if parts else ("", 0)
        if not any(port in p.ports for host in self._hosts for p in host.survey.processes):
            return None
        if not (address := self.host.address_of(name.strip("[]"))):
            return None
        if ip_address(address).is_unspecified:
            address = "127.0.0.1"
        is_local = ip_address(address).is_loopback
        for host in [self.host] if is_local else self._hosts:
            for process in (
                host.survey.processes if is_local or address in host.survey.addresses else ()
            ):
                if port in process.ports:
                    return Instance(host, process, address, port)
        return None

    def files_of(self, routes: Sequence[Route]) -> list[str]:
        """Return the files with these routes, their upstreams, and other blocks for their names."""
        names = {name for route in routes for name in route.names} - {"_", ""}
        used = {route.file for route in routes} | {r.upstream[0] for r in routes if r.upstream}
        files = [
            file
            for file, tree in self.trees.items()
            if file in used or any(names & {*names_of(s)} for s in http_blocks(tree, "server"))
        ]
        for file in files:
            if dirname(file) == dirname(LbPaths.nginx_conf) or not file.startswith("/etc/nginx/"):
                raise RefusedError(
                    f"{self.host.name}: a part of the site is in {file}, which the kit can't "
                    "disable. Move its server and upstream blocks to a file in "
                    "/etc/nginx/sites-enabled, reload nginx, and run this again."
                )
        return files

    def own_file(self, routes: Sequence[Route], app_name: str) -> str:
        """Return the files as one, in which the routes lead to the kit's upstream."""
        parts = []
        for file in self.files_of(routes):
            text = self.texts[file]
            blocks = {r.upstream[1] for r in routes if r.upstream and r.upstream[0] == file}
            edits = [*map(replacing, blocks)]
            for route in (route for route in routes if route.file == file):
                found = TARGET.match(route.directive.value)
                start = text.index(found[0] if found else "", route.directive.start)
                edits.append(
                    Edit(start, start + (found.end() if found else 0), f"http://{app_name}")
                )
            parts.append(
                f"# From {file}. http://{app_name} is the app.\n{edited(text, edits)[0].strip()}\n"
            )
        return "\n".join(parts)

    def notes(self, routes: Sequence[Route]) -> Iterator[str]:
        """Yield what the file doesn't carry over, or needs on each load balancer."""
        trees = [self.trees[file] for file in self.files_of(routes)]
        paths = ("root", "alias", "include", "ssl_certificate", "auth_basic_user_file")
        if needed := sorted({each.value for tree in trees for each in tree.below(*paths)}):
            yield (
                f"nginx goes on reading {', '.join(needed)}. Another load balancer needs them too."
            )
        for _, block in {route.upstream for route in routes if route.upstream}:
            options = (option for each in block.named("server") for option in each.values)
            if block.named("hash") or any(map(WEIGHTS.match, options)):
                yield (
                    f"The upstream {block.value} doesn't choose its servers by a plain ip_hash, as "
                    "the kit does for their visitors. Sessions in their memory may be lost."
                )
        headers = (each.values for tree in trees for each in tree.below("proxy_set_header"))
        if any(re.search(r"(?i)^x-forwarded-\w+ \$http_", " ".join(each)) for each in headers):
            yield "Forwarded headers of a proxy in front of nginx count only with trusted_proxies."
