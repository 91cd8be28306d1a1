"""Chooses the site to adopt among all that runs on the hosts."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from roles.engine.errors import RefusedError
from session_cluster.old_site.front import Front, Instance, Route
from session_cluster.old_site.survey import OldHost
from session_cluster.verify.target import open_target

# They would start the app again after the kit has stopped it.
SUPERVISORS = ("supervisord", "runsv", "s6-supervise", "PM2", "monit")
BY_HAND = (
    "Run `init` without --adopt for the same JAR, with another name and app_port. Copy your nginx "
    "file to nginx_site, with `proxy_pass http://<app_name>;`, and the variables to app_env_file. "
    "Then set adopt_nginx to the old nginx file, deploy, and stop the old app yourself: "
    "session-cluster docs moving-in"
)


@dataclass(frozen=True)
class OldSite:
    """The load balancers with their routes to the app; the first one's files are carried over."""

    routes: dict[Front, list[Route]]

    @property
    def front(self) -> Front:
        return next(iter(self.routes))

    @property
    def instances(self) -> list[Instance]:
        """The app's JVMs, in the order of nginx's upstream."""
        found = (each for routes in self.routes.values() for r in routes for each in r.instances)
        return list({(each.host.name, each.port): each for each in found}.values())

    def sentences(self) -> Iterator[str]:
        for each in self.instances:
            yield f"Found {each.process} on {each.host.name}, at port {each.port}."
        for front, routes in self.routes.items():
            yield f"Found its nginx site on {front.host.name}: {', '.join(front.files_of(routes))}."

    def nginx_notes(self) -> Iterator[str]:
        yield from self.front.notes(self.routes[self.front])
        first, *others = (front.own_file(routes, "app") for front, routes in self.routes.items())
        if any(text != first for text in others):
            yield (
                f"The load balancers' nginx files differ. All get those of {self.front.host.name}."
            )

    def served_folders(self) -> list[str]:
        """Return the folders from which the app's host serves files, such as uploads."""
        found = []
        for file in self.front.files_of(self.routes[self.front]):
            for each in self.front.trees[file].below("root", "alias"):
                location = each.around("location")
                found.append(
                    each.value
                    + ("".join(location.values[-1:]) if location and each.name == "root" else "")
                )
        return found if self.front.host is self.instances[0].host else []


def find_site(hosts: Sequence[OldHost], domains: Sequence[str]) -> OldSite:
    """Return the Java app that nginx serves, for `domains` if any; raises RefusedError."""
    fronts = [Front(host, hosts) for host in hosts]
    routes = [r for f in fronts for r in f.routes if not domains or {*domains} & {*r.names}]
    if not routes:
        raise RefusedError(_nothing_found(hosts, domains))
    jars = {route.jar for route in routes}
    jars = jars if len(jars) == 1 else {route.jar for route in routes if route.is_root}
    if len(jars) != 1:
        found = sorted({f"{r.jar} for {' '.join(r.names) or 'any name'}" for r in routes})
        raise RefusedError(
            f"nginx serves several apps: {', '.join(found)}. Choose one with --domain."
        )
    ours = {each.process for r in routes if r.jar in jars for each in r.instances}
    chosen = {f: [r for r in f.routes if r.instances[0].process in ours] for f in fronts}
    site = OldSite({front: routes for front, routes in chosen.items() if routes})
    _refuse_unknown_parts(site)
    return site


def running_site(inventory: Path) -> str | None:
    """Describe the site that runs on an inventory's hosts, if one can be adopted."""
    with suppress(RefusedError), open_target(str(inventory)) as target:
        if not target.connect():
            hosts = [OldHost(target, member) for member in target.cluster.members]
            first = find_site(hosts, ()).instances[0]
            return f"{first.host.name} already serves {first.process}."
    return None


def _nothing_found(hosts: Sequence[OldHost], domains: Sequence[str]) -> str:
    running = [(host.name, process) for host in hosts for process in host.survey.processes]
    for name, process in running:
        if process.is_in_container:
            return (
                f"{name}: the app runs in a container, which the kit can't read or stop. {BY_HAND}"
            )
    names = ", ".join(host.name for host in hosts)
    if not running:
        return (
            f"No Java app that was set up by hand runs on {names}. Start it, add its host with "
            "--host, or run `init` without --adopt."
        )
    apps = ", ".join(f"{process} on {name}" for name, process in running)
    return (
        f"Found {apps}, but no nginx on {names} has a proxy_pass to it"
        f"{f' for {domains[0]}' if domains else ''}. Add nginx's host with --host, and check that "
        "`nginx -t` passes there; or run `init` without --adopt."
    )


def _refuse_unknown_parts(site: OldSite) -> None:
    for front, routes in site.routes.items():
        for place in (place for route in routes for place in route.strangers):
            raise RefusedError(
                f"{front.host.name}: nginx also sends visitors to {place}, where no app was found. "
                "Add that host with --host, or start the app there, or mark it `down` in nginx."
            )
    for each in site.instances:
        where = f"{each.host.name}: {each.process}"
        if each.process.is_in_container:
            raise RefusedError(f"{where} runs in a container, which the kit can't stop. {BY_HAND}")
        if not each.process.jar:
            raise RefusedError(f"{where} was not started with `java -jar`. {BY_HAND}")
        if each.process.parent.startswith(SUPERVISORS):
            raise RefusedError(f"{where} is kept running by {each.process.parent}. {BY_HAND}")
