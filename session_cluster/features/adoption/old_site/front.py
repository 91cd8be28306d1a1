"""Finds the app behind a hand-made nginx site, so that the kit can adopt (take over) the site.

This module also merges the site's server blocks into one file. That file is called nginx_site, like
the setting that holds its path. A route is a proxy_pass directive that leads to a running Java app.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import cache
from ipaddress import ip_address
from posixpath import basename, dirname

from roles.engine.errors import RefusedError
from roles.engine.member import url_address
from roles.lb.editing import Edit, edited, replacing
from roles.lb.existing_sites import LISTEN_ADDRESS_PATTERN, PORT, http_blocks, names_of
from roles.lb.includes import in_configuration, matches, pattern_of
from roles.lb.inherited import BEFORE_ALL_MAPS
from roles.lb.old_files import must_exist
from roles.lb.other_sites import described, explicit_default_edits, other_sites
from roles.lb.paths import LbPaths
from roles.lb.syntax import TOKEN, Directive, files_in, parse, word
from session_cluster.features.adoption.old_site.as_before import as_before
from session_cluster.features.adoption.old_site.survey import OldHost, Process
from session_cluster.features.adoption.old_site.targets import (
    URL,
    ProxyTarget,
    possible_urls,
    target_of,
)

MAX_INCLUDE_DEPTH = 5
KITS_MARK = "Made by the deploy"
OWN_SITE_SUFFIX = ".session-cluster.conf"


@dataclass(frozen=True)
class RunningApp:
    """A JVM that nginx passes requests to, at `endpoint`."""

    host: OldHost
    process: Process
    address: str
    port: int

    @property
    def endpoint(self) -> str:
        return f"{url_address(self.address)}:{self.port}"

    @property
    def is_local(self) -> bool:
        return ip_address(self.address).is_loopback


@dataclass(frozen=True, kw_only=True)
class ProxyRoute:
    """A proxy_pass directive, and the running Java apps (`instances`) that it leads to.

    `target` is the parsed URL of the directive. It is None if the URL contains nginx variables that
    can't be resolved to a fixed destination. If the URL names an upstream block, `upstream` holds
    that block's file and the block. `strangers` lists the backend addresses at which no Java app
    was found.
    """

    file: str
    directive: Directive
    target: ProxyTarget | None
    upstream: tuple[str, Directive] | None
    instances: list[RunningApp]
    strangers: list[str]

    def __str__(self) -> str:
        return f"`proxy_pass {self.directive.value}` in {self.file}"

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


class OldNginx:
    """The nginx configuration of `host`; its backends are searched for on all `hosts`."""

    def __init__(self, host: OldHost, hosts: Sequence[OldHost]) -> None:
        self.host, self._hosts = host, hosts
        self._files = files_in(host.survey.nginx)
        self._configuration = tuple(self._files.items())
        self._instance_at = cache(self._instance)
        hand_made = {f: text for f, text in self._files.items() if KITS_MARK not in text}
        self._upstreams = {
            block.value: (file, block)
            for file, text in self._files.items()
            if file in hand_made or file.endswith(OWN_SITE_SUFFIX)
            for block in http_blocks(parse(text), "upstream")
        }
        self.texts = {file: self._movable_text(file, text) for file, text in hand_made.items()}
        self.trees = {
            file: in_configuration(text, self._configuration, self._if_deletable(file))
            for file, text in self.texts.items()
        }
        self.routes = [route for route in self._routes() if route.instances]

    def upstream_names(self, routes: Sequence[ProxyRoute]) -> set[str]:
        """Return the names of the upstreams that remain on the host after the adoption."""
        gone = {
            self._if_deletable(f)
            for f in self.files_of(routes)
            if not self._remaining_directives(f, routes)
        }
        return {name for name, (file, _) in self._upstreams.items() if file not in gone}

    def _if_deletable(self, file: str) -> str:
        """Return `file` if the adoption may delete that file from the host.

        Return "" for a file that must continue to exist, such as nginx.conf.
        """
        return "" if must_exist(file, self._configuration) else file

    def _movable_text(self, file: str, text: str) -> str:
        if not self._if_deletable(file):
            text = "\n\n".join(map(_unindented, http_blocks(parse(text), "server")))
        return self._with_includes(text).rstrip() + "\n"

    def _with_includes(self, text: str, depth: int = 0) -> str:
        """Inline the included files that have proxy, listen, server name or certificate lines."""
        edits = []
        includes = parse(text).below("include") if depth < MAX_INCLUDE_DEPTH else ()
        for include in includes:
            pattern = pattern_of(include)
            names = sorted(name for name in self._files if matches(pattern, name))
            content = self._with_includes("".join(map(self._files.__getitem__, names)), depth + 1)
            is_needed = re.search(
                r"(?m)^[^#]*\b(proxy_|listen|server_name|ssl_certificate)", content
            )
            is_inside = depth or include.around("server")
            is_stock_proxy_params = pattern.endswith("proxy_params") and not parse(content).named(
                "proxy_pass"
            )
            if is_needed and is_inside and not is_stock_proxy_params:
                edits.append(replacing(include, f"# From {include.value}:\n{content.strip()}\n"))
        return edited(text, edits)[0]

    def _servers(self, file: str) -> list[Directive]:
        return [each for each in http_blocks(self.trees[file], "server") if not each.file]

    def _routes(self) -> Iterator[ProxyRoute]:
        for file in self.trees:
            for directive in (d for s in self._servers(file) for d in s.below("proxy_pass")):
                if target := target_of(directive):
                    yield self._route(file, directive, target, target.host)
                    continue
                for url in filter(None, map(URL.fullmatch, possible_urls(directive))):
                    yield self._route(file, directive, None, url[2])

    def _route(
        self, file: str, directive: Directive, target: ProxyTarget | None, host: str
    ) -> ProxyRoute:
        upstream = self._upstreams.get(host)
        servers = upstream[1].named("server") if upstream else []
        places = [each.value for each in servers if "down" not in each.values] or [host]
        found = {place: self._instance_at(place) for place in places}
        strangers = [place for place in places if not found[place]]
        return ProxyRoute(
            file=file,
            directive=directive,
            target=target,
            upstream=upstream,
            instances=[*filter(None, found.values())],
            strangers=strangers,
        )

    def routes_in_kits_sites(self) -> Iterator[ProxyRoute]:
        """Yield the routes of the sites that the kit already manages on this host.

        The kit can't adopt an app behind such a route. For example, the kit deploys a shop whose
        nginx_site also proxies to a blog. Adopting the blog would mean editing the shop's nginx
        file on the host. The shop's next deploy would overwrite that file and undo the edit.
        """
        for file, text in self._files.items():
            tree = parse(text if file.endswith(OWN_SITE_SUFFIX) else "")
            for directive in tree.below("proxy_pass"):
                target = target_of(directive)
                route = self._route(file, directive, target, target.host) if target else None
                if route and route.instances:
                    yield route

    def _instance(self, place: str) -> RunningApp | None:
        parts = LISTEN_ADDRESS_PATTERN.fullmatch(place)
        name, port = (parts["address"] or "", int(parts["at"] or PORT)) if parts else ("", 0)
        if not any(port in p.ports for host in self._hosts for p in host.survey.processes):
            return None
        if not (address := self.host.address_of(name.strip("[]"))):
            return None
        if ip_address(address).is_unspecified:
            address = "127.0.0.1"
        is_local = ip_address(address).is_loopback
        at_address = [each for each in self._hosts if address in each.survey.addresses]
        hosts = [self.host] if is_local else at_address
        for host in hosts:
            for process in host.survey.processes:
                if port in process.ports:
                    return RunningApp(host, process, address, port)
        return None

    def _files_with(self, routes: Sequence[ProxyRoute]) -> list[str]:
        """Return the files that contain the routes, their upstreams or their server names."""
        names = {name for route in routes for name in route.names} - {"_", ""}
        used = {route.file for route in routes}
        upstreams = {route.upstream[1].value for route in routes if route.upstream}
        for file in {route.upstream[0] for route in routes if route.upstream}:
            # Move the upstream's file into nginx_site only if the file contains nothing else. Other
            # upstreams or maps in the file may serve other sites.
            if all(each.value in upstreams for each in parse(self._files[file]).children):
                used.add(self._if_deletable(file))
        return [
            file
            for file in self.trees
            if file in used or any(names & {*names_of(each)} for each in self._servers(file))
        ]

    def files_of(self, routes: Sequence[ProxyRoute]) -> list[str]:
        """Return the files from which something moves into nginx_site."""
        files = [
            file
            for file in self._files_with(routes)
            if self._moving_servers(file, routes) or not self._servers(file)
        ]
        for file in files:
            if not file.startswith(f"{dirname(LbPaths.nginx_conf)}/"):
                raise RefusedError(
                    f"{self.host.name}: a part of the site is in {file}, and the kit changes only "
                    "files in /etc/nginx. Move its server and upstream blocks to a file there, "
                    "reload nginx, and run this again."
                )
        return files

    def nginx_site_text(self, routes: Sequence[ProxyRoute], app_name: str) -> str:
        """Return the text of nginx_site: the merged old files, with routes to http://<app_name>."""
        parts = []
        upstreams = {route.upstream[1].value for route in routes if route.upstream}
        for file in self.files_of(routes):
            blocks = self.trees[file].named("upstream")
            of_app = [each for each in blocks if not each.file and each.value in upstreams]
            edits = list(map(replacing, self._remaining_directives(file, routes) or of_app))
            edits += _edits_for_kit_upstream(
                [route for route in routes if route.file == file], app_name
            )
            edits += explicit_default_edits(self._moving_servers(file, routes), self._configuration)
            text = edited(self.texts[file], edits)[0].strip()
            self._refuse_undecoded(file, text)
            parts.append(f"# From {file}. http://{app_name} is the app.\n{text}\n")
        return "\n".join(parts)

    def _refuse_undecoded(self, file: str, text: str) -> None:
        """The survey has replaced the bytes that aren't UTF-8, which harms only comments."""
        for token in (each[0] for each in TOKEN.finditer(text)):
            if "\ufffd" in token and not token.startswith("#"):
                before = self._files[file].partition(token)[0]
                line = before.count("\n") + 1
                raise RefusedError(
                    f"{self.host.name}: {file} is not valid UTF-8 in line {line}: save it as "
                    "UTF-8, reload nginx, and run this again."
                )

    def other_servers(self, routes: Sequence[ProxyRoute]) -> list[Directive]:
        """Return other sites' server blocks that are in the same files as the app's blocks."""
        servers = [each for file in self._files_with(routes) for each in self._servers(file)]
        of_app = {server for route in routes if (server := route.directive.around("server"))}
        return other_sites(servers, of_app, self._configuration)

    def _remaining_directives(self, file: str, routes: Sequence[ProxyRoute]) -> list[Directive]:
        """Return a file's directives that don't move into nginx_site."""
        others = [each for each in self.other_servers(routes) if each in self._servers(file)]
        shared = [e for e in self.trees[file].children if not e.file and e.name != "server"]
        formats = {each.value for each in shared if each.name == "log_format"}
        logs = (
            log for s in self._servers(file) if s not in others for log in s.below("access_log")
        )
        # nginx must read a log_format before any access_log that uses the format, and a map_hash_*
        # size before any map block. Splitting this file could break that order, because nginx may
        # read the moved part first.
        depends_on_order = any(formats.intersection(each.values) for each in logs) or any(
            each.name in BEFORE_ALL_MAPS for each in shared
        )
        # Split the file only if it contains other sites and the order doesn't matter. Otherwise
        # return [], so that the whole file moves into nginx_site.
        return [*others, *shared] if others and not depends_on_order else []

    def _moving_servers(self, file: str, routes: Sequence[ProxyRoute]) -> list[Directive]:
        staying = self._remaining_directives(file, routes)
        return [each for each in self._servers(file) if each not in staying]

    def notes(self, routes: Sequence[ProxyRoute]) -> Iterator[str]:
        """Yield notes for the user on changed behaviour, and on the files that nginx_site needs."""
        moving = [
            each for file in self.files_of(routes) for each in self._moving_servers(file, routes)
        ]
        if along := [each for each in self.other_servers(routes) if each in moving]:
            yield (
                f"The server blocks of {described(along)} move into nginx_site too, because their "
                "file has a log_format or map size that nginx must read first. Edit them there."
            )
        own = parse(self.nginx_site_text(routes, "app"))
        paths = ("root", "alias", "include", "ssl_certificate", "auth_basic_user_file")
        if needed := sorted({each.value for each in own.below(*paths)}):
            yield (
                f"nginx goes on reading {', '.join(needed)}. Another load balancer needs them too."
            )
        for route in routes:
            if route.target and route.target.host not in route.directive.value:
                yield (
                    f"{route} now always leads to the kit's app. A script that changes its "
                    "variable has no effect any more."
                )


def _unindented(block: Directive) -> str:
    """Return a block's text without the indent of its first line."""
    line = block.source[block.source.rfind("\n", 0, block.start) + 1 : block.start]
    return block.written.replace(f"\n{line}", "\n") if line.isspace() else block.written


def _edits_for_kit_upstream(routes: Sequence[ProxyRoute], app_name: str) -> Iterator[Edit]:
    """Yield the edits that point routes at the kit's upstream and preserve their behaviour."""
    locations = {route.directive.around("location"): route for route in routes}
    of_app = set(filter(None, locations))
    for route in routes:
        if route.target:
            url = word(f"http://{app_name}{route.target.rest}")
            yield replacing(route.directive, f"proxy_pass {url};")
    for route in locations.values():
        if route.target:
            yield from as_before(route.directive, route.target.host, of_app)
