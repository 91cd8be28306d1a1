"""Chooses the site that `init --adopt` takes over, among the Java apps that nginx serves."""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from posixpath import basename, dirname

from roles.engine.errors import RefusedError
from roles.lb.own_site import public_listens
from roles.lb.syntax import Directive, files_in, parse
from session_cluster.features.adoption.old_site.front import (
    KITS_MARK,
    OWN_SITE_SUFFIX,
    OldNginx,
    ProxyRoute,
    RunningApp,
)
from session_cluster.features.adoption.old_site.survey import OldHost
from session_cluster.features.adoption.old_site.targets import URL
from session_cluster.verify.target import open_target

# Process supervisors that would restart the old app after the kit has stopped it.
SUPERVISORS = ("supervisord", "runsv", "s6-supervise", "PM2", "monit")
ACTUATOR = re.compile(r"actuator|manage|metrics|health|prometheus")
# Matches an nginx command whose binary isn't /usr/sbin/nginx, or that uses files outside
# /etc/nginx.
OTHER_NGINX = re.compile(r"^(?!/usr/sbin/nginx\b)|\s-[cp]\s*(?!\s|/etc/nginx\b)")
IN_CONTAINERS = (
    "The guide for such sites has the steps: session-cluster docs moving-in from-docker-compose"
)
BY_HAND = (
    "Run `init` without --adopt for the same JAR, with another name and app_port. Copy your nginx "
    "file to nginx_site, with `proxy_pass http://<app_name>;`, and the variables to app_env_file. "
    "Then set adopt_nginx to the old nginx file, deploy, and stop the old app yourself: "
    "session-cluster docs moving-in"
)


@dataclass(frozen=True)
class OldSite:
    """A site that was set up without the kit, described by nginx's routes to the app.

    A route is a proxy_pass directive and the JVMs that it reaches. `routes` has each load
    balancer's routes to the app's main port. `other_ports` has the routes to other ports of the
    same JVMs, usually to Actuator.
    """

    routes: dict[OldNginx, list[ProxyRoute]]
    other_ports: Sequence[ProxyRoute] = ()

    @property
    def front(self) -> OldNginx:
        """The first load balancer. All load balancers will get its server blocks for the app."""
        return next(iter(self.routes))

    @property
    def instances(self) -> list[RunningApp]:
        """The app's JVMs, in the order of nginx's upstream."""
        found = (each for routes in self.routes.values() for r in routes for each in r.instances)
        return list({(each.host.name, each.port): each for each in found}.values())

    @property
    def has_both_schemes(self) -> bool:
        """True if the app is served over both HTTP and HTTPS."""
        servers = (route.directive.around("server") for route in self.routes[self.front])
        listens = (each for server in filter(None, servers) for each in public_listens(server))
        return len({"ssl" in each.options for each in listens}) > 1

    def sentences(self) -> Iterator[str]:
        for each in self.instances:
            yield f"Found {each.process} on {each.host.name}, at port {each.port}."
        for front, routes in self.routes.items():
            yield f"Found its nginx site on {front.host.name}: {', '.join(front.files_of(routes))}."

    def nginx_notes(self) -> Iterator[str]:
        yield from self.front.notes(self.routes[self.front])
        first, *others = (
            front.nginx_site_text(routes, "app") for front, routes in self.routes.items()
        )
        if any(text != first for text in others):
            yield (
                f"The load balancers' nginx files differ. All get those of {self.front.host.name}."
            )

    def nginx_to_do(self) -> Iterator[str]:
        for route in self.other_ports:
            yield (
                f"{route} leads to another port of the old app, and will fail once that has "
                "stopped. If it is Actuator's, remove the location from nginx_site, and let the "
                "monitoring ask the new app (session-cluster docs operating monitoring). If it is "
                f"the site's, run this again with --old-app {route.instances[0].port}."
            )


def find_site(hosts: Sequence[OldHost], domains: Sequence[str], old_app: str = "") -> OldSite:
    """Return the hand-made site on these hosts; raises RefusedError if none can be taken over.

    If nginx serves several Java apps, `domains` or `old_app` (PORT or ADDRESS:PORT) selects one.
    """
    fronts = [OldNginx(host, hosts) for host in hosts]
    apps = _by_app([route for front in fronts for route in front.routes])
    apps = [app for app in apps if any(_is_for(route, domains) for route in app)]
    if not any(_is_at(route, old_app) or not old_app for app in apps for route in app):
        _refuse_app_in_kits_site(fronts, domains, old_app)
    if not apps:
        raise RefusedError(_nothing_found(hosts, domains))
    app = _chosen(apps, domains, old_app)
    to_site, other_ports = _by_port(app, old_app)
    site = OldSite(
        {f: routes for f in fronts if (routes := [r for r in f.routes if r.directive in to_site])},
        other_ports,
    )
    _refuse_unsupported_site(site)
    return site


def _is_for(route: ProxyRoute, domains: Sequence[str]) -> bool:
    return not domains or not set(domains).isdisjoint(route.names)


def _is_at(route: ProxyRoute, old_app: str) -> bool:
    return any(old_app in (str(each.port), each.endpoint) for each in route.instances)


def _by_app(routes: Sequence[ProxyRoute]) -> list[list[ProxyRoute]]:
    """Group the routes by app.

    Two routes belong to the same app if they lead to the same JVM. Two routes to a loopback address
    also belong to the same app if their port and JAR name match. The second rule covers a site
    where each load balancer proxies to a separate JVM on its own host.
    """
    apps: list[tuple[set[object], list[ProxyRoute]]] = []
    for route in routes:
        app_keys: set[object] = {(each.host.name, each.process.id) for each in route.instances}
        app_keys |= {(route.jar, each.port) for each in route.instances if each.is_local}
        joined = [app for app in apps if app[0] & app_keys]
        apps = [app for app in apps if not app[0] & app_keys]
        app_keys.update(*(keys for keys, _ in joined))
        apps.append((app_keys, [*(each for _, app_routes in joined for each in app_routes), route]))
    return [app_routes for _, app_routes in apps]


def _chosen(
    apps: Sequence[list[ProxyRoute]], domains: Sequence[str], old_app: str
) -> list[ProxyRoute]:
    if old_app:
        chosen = [app for app in apps if any(_is_at(route, old_app) for route in app)]
    elif len(apps) > 1:
        chosen = [app for app in apps if any(r.is_root and _is_for(r, domains) for r in app)]
    else:
        chosen = list(apps)
    if len(chosen) == 1:
        return chosen[0]
    found = sorted(
        f"{app[0].jar} at {app[0].instances[0].endpoint} for {' '.join(app[0].names) or 'any name'}"
        for app in apps
    )
    problem = "several apps" if chosen or not old_app else f"no app at {old_app}, but"
    raise RefusedError(
        f"nginx serves {problem}: {', '.join(found)}. Choose one with --old-app and its address, "
        "or with --domain."
    )


def _by_port(app: Sequence[ProxyRoute], old_app: str) -> tuple[set[Directive], list[ProxyRoute]]:
    """Return the proxy_pass directives for the app's main port, and the routes to other ports."""

    def likelihood(route: ProxyRoute) -> tuple[bool, bool, bool, int]:
        location = route.directive.around("location") or route.directive
        is_actuator = ACTUATOR.search(" ".join([*location.values, route.directive.value]))
        return _is_at(route, old_app), not is_actuator, route.is_root, -route.instances[0].port

    ports: dict[tuple[str, str], int] = {}
    for route in sorted(app, key=likelihood, reverse=True):
        for each in route.instances:
            ports.setdefault((each.host.name, each.process.id), each.port)
    others = [
        route
        for route in app
        if any(ports[each.host.name, each.process.id] != each.port for each in route.instances)
    ]
    return {each.directive for each in app} - {each.directive for each in others}, others


def running_site(inventory: Path) -> str | None:
    """Describe the site that runs on an inventory's hosts, if one can be adopted."""
    with suppress(RefusedError), open_target(str(inventory)) as target:
        if not target.connect():
            hosts = [OldHost(target, member) for member in target.cluster.members]
            first = find_site(hosts, ()).instances[0]
            return f"{first.host.name} already serves {first.process}."
    return None


def _refuse_app_in_kits_site(
    fronts: Sequence[OldNginx], domains: Sequence[str], old_app: str
) -> None:
    """Raise RefusedError if the app to adopt is proxied by an nginx file that the kit manages.

    The file is then the `nginx_site` of another app, which the kit already deploys. Adoption would
    have to edit the file on the host, and the other app's next deploy would undo the edit.
    """
    for front in fronts:
        for route in front.routes_in_kits_sites():
            if not _is_for(route, domains) or (old_app and not _is_at(route, old_app)):
                continue
            owner = basename(route.file).removesuffix(OWN_SITE_SUFFIX)
            server = route.directive.around("server")
            advice = (
                "Cut its server blocks and its upstream out of that nginx_site, and save them in a "
                f"new file in {dirname(route.file)} on {front.host.name}. Deploy {owner}, which "
                "loads both changes at once, and run this again."
            )
            if server and "SessionClusterClient" in server.written:
                advice = (
                    f"It shares a server block with {owner}, and only one site can own that block. "
                    "Run `init` without --adopt for it, deploy it with another http_port, and "
                    "point its location in that nginx_site at this port."
                )
            raise RefusedError(
                f"nginx reaches {route.instances[0].process} through the nginx_site of {owner}, "
                f"which the kit deploys. {advice}"
            )


def _nothing_found(hosts: Sequence[OldHost], domains: Sequence[str]) -> str:
    running = [(host.name, process) for host in hosts for process in host.survey.processes]
    for name, process in running:
        if process.is_in_container:
            return (
                f"{name}: the app runs in a container, which the kit can't read or stop. "
                f"{IN_CONTAINERS}"
            )
    names = ", ".join(host.name for host in hosts)
    if not running:
        return (
            f"No Java app that was set up by hand runs on {names}. Start it, add its host with "
            "--host, or run `init` without --adopt."
        )
    apps = ", ".join(f"{process} on {name}" for name, process in running)
    for host in hosts:
        for command in filter(OTHER_NGINX.search, host.survey.nginx_commands):
            return (
                f"Found {apps}, but {host.name} runs nginx as `{command}`. The kit manages only "
                "the distribution's nginx, with its files in /etc/nginx. Move the site there, and "
                "run this again."
            )
        for file, text in files_in(host.survey.nginx).items():
            for each in parse("" if KITS_MARK in text else text).below("proxy_pass"):
                if not (found := URL.fullmatch(each.value)) or found[2].startswith("unix:"):
                    return (
                        f"Found {apps}, but can't tell where `proxy_pass {each.value}` in {file} "
                        f"on {host.name} leads. If that is the app, write its address and port "
                        "there, such as http://127.0.0.1:8080, reload nginx, and run this again."
                    )
    return (
        f"Found {apps}, but no nginx on {names} has a proxy_pass to it"
        f"{f' for {domains[0]}' if domains else ''}. Add nginx's host with --host, and check that "
        "`nginx -t` passes there; or run `init` without --adopt."
    )


def _unsupported_route_advice(route: ProxyRoute) -> str:
    """Return why the kit can't take a proxy_pass over, and what to change; "" if it can."""
    endpoint = route.upstream[1].value if route.upstream else route.instances[0].endpoint
    if not route.target:
        return (
            f"may lead to the app, but the kit can't follow its variables. Write `proxy_pass "
            f"http://{endpoint};` where requests should reach the app, if need be in an `if`"
        )
    if route.target.scheme == "https":
        return (
            "reaches the app over HTTPS, and the kit's nginx speaks HTTP to it. Start the app "
            f"with --server.ssl.enabled=false, write `proxy_pass http://{endpoint}"
            f"{route.target.rest};`"
        )
    return ""


def _refuse_unsupported_site(site: OldSite) -> None:
    for front, routes in site.routes.items():
        for route in routes:
            if advice := _unsupported_route_advice(route):
                raise RefusedError(
                    f"{front.host.name}: {route} {advice}, reload nginx, and run this again."
                )
        for place in (place for route in routes for place in route.strangers):
            raise RefusedError(
                f"{front.host.name}: nginx also sends visitors to {place}, where no app was found. "
                "Add that host with --host, or start the app there, or mark it `down` in nginx."
            )
    for each in site.instances:
        where = f"{each.host.name}: {each.process}"
        if each.process.is_in_container:
            raise RefusedError(
                f"{where} runs in a container, which the kit can't stop. {IN_CONTAINERS}"
            )
        if not each.process.jar:
            raise RefusedError(f"{where} was not started with `java -jar`. {BY_HAND}")
        if each.process.parent.startswith(SUPERVISORS):
            raise RefusedError(f"{where} is kept running by {each.process.parent}. {BY_HAND}")
