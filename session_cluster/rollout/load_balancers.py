"""Configures nginx in a run: `prepare` before the rollout, and `LoadBalancers.load` during it."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace

from gevent.pool import Group
from pyinfra.api import FunctionCommand, Host
from pyinfra.api.state import State

from roles.engine.member import Member
from roles.engine.scripts import ScriptResult
from roles.engine.steps.changes import Commands, refuse, step
from roles.lb import static_files
from roles.lb import steps as lb
from roles.lb.backends import Backend
from roles.lb.static_files import bridge_between
from roles.lb.steps import Routing
from session_cluster.rollout.plan.model import Method, Problem, Slot, problems_of
from session_cluster.rollout.progress import Progress
from session_cluster.rollout.routing import Router
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.connections import CONNECTIONS_SCRIPT
from session_cluster.shared.run.run import Run

# In seconds.
REACH_TIMEOUT = 30


@dataclass
class LoadBalancers:
    """Loads routings on the load balancers, and tracks what each of them has loaded.

    `role` is the context that the functions in roles/lb need: the settings, facts and hosts.
    """

    cluster: Cluster
    role: lb.LbRun
    progress: Progress
    _loaded: dict[Member, str | None] = field(default_factory=dict)
    _backends: dict[Member, Sequence[Backend]] = field(default_factory=dict)
    # The versions of the static files that the load balancers serve.
    _static: set[str] = field(default_factory=set)

    def read(self) -> None:
        """Read from the hosts' facts what each load balancer has loaded."""
        self._loaded = {m: lb.loaded_fingerprint(self.role.facts(m)) for m in self.cluster.lb}
        self._backends = {member: self.role.facts(member).backends for member in self.cluster.lb}
        self._static = {self.role.facts(member).static for member in self.cluster.lb}

    def outdated(self, routing: Routing) -> list[Member]:
        loaded = self._loaded.items()
        return [each for each, has in loaded if has != lb.fingerprint(self.role, each, routing)]

    def load(self, routing: Routing) -> list[Problem]:
        """Load a routing on all load balancers.

        The load balancers don't reload at the same instant. Suppose that lb1 reloads first, and a
        visitor gets a session on a new slot. The visitor's next request may reach lb2, whose nginx
        doesn't know that slot yet.

        So before any reload, `_announce` gives the load balancers a copy of the new upstream file.
        nginx on lb2 then queries a local helper service, which finds the new slot in that copy.
        """
        unaware = self._unaware_of(routing)
        problems = self._announce(unaware, routing) or self._load_with_bridge(routing)
        if problems and len(self._unaware_of(routing)) == len(self.cluster.lb):
            # No load balancer has loaded the routing, so the new slots have no visitors. Delete the
            # announced copies now, because the recovery from this failure may leave them behind.
            self._announce(unaware, None)
        return problems

    def _unaware_of(self, routing: Routing) -> list[Member]:
        """Return the load balancers that would misroute sessions from the routing's new slots."""
        if len(self.cluster.lb) == 1:
            return []
        return [
            member
            for member, known in self._backends.items()
            if known and {each.id for each in routing.backends} - {each.id for each in known}
            if any(each.profile.pins_visitors for each in (*known, *routing.backends))
        ]

    def _announce(self, members: Sequence[Member], routing: Routing | None) -> list[Problem]:
        return problems_of(lambda m: _problem(m, lb.announce(self.role, m, routing)), members)

    def _load_with_bridge(self, routing: Routing) -> list[Problem]:
        bridge = self._bridge_to(routing.static)
        if bridge and (problems := self._load_all(replace(routing, static=bridge, drains=False))):
            return problems
        if routing.static:
            self._static = {routing.static}
        return self._load_all(routing)

    def _bridge_to(self, static: str) -> str | None:
        """Return the interim version of the static files to serve before `static`, if any.

        A browser can get a new page from one load balancer, and then request the page's assets from
        another that hasn't reloaded yet. So all load balancers must serve the new assets first. The
        interim version consists of the current files plus the new assets.
        """
        if len(self._static) != 1:
            return None
        (served,) = self._static
        bridge = bridge_between(served, static)
        is_prepared = all(bridge in self.role.facts(m).static_versions for m in self.cluster.lb)
        return bridge if is_prepared else None

    def _load_all(self, routing: Routing) -> list[Problem]:
        return problems_of(lambda member: self.load_on(member, routing), self.outdated(routing))

    def load_on(self, member: Member, routing: Routing) -> Problem | None:
        result = lb.load(self.role, member, routing)
        if problem := _problem(member, result):
            return problem
        self._backends[member] = routing.backends
        self._loaded[member] = lb.fingerprint(self.role, member, routing)
        self.progress.say(member.name, result.lines)
        return None

    def unreached(self, slots: Sequence[Slot]) -> list[Problem]:
        """Return a problem for each slot's port that a load balancer can't connect to.

        A firewall that the kit doesn't manage may block the port.
        """
        places = {f"{self.cluster.member(s.server).address}/{s.port}": s for s in slots}
        lbs = self.cluster.lb if places else ()
        found = Group().map(lambda member: self._unreached(member, places), lbs)
        return [problem for problems in found for problem in problems]

    def _unreached(self, member: Member, places: Mapping[str, Slot]) -> list[Problem]:
        lines, problems = self._try_connections(member, places), []
        for place, slot in places.items():
            if f"open {place}" not in lines:
                reason = f"{member.name} does not reach port {slot.port}; open it between the hosts"
                problems.append(
                    Problem(slot.server, reason, retry_with=Method.IN_PLACE, obstacle=reason)
                )
        return problems

    def dead_hosts(self, backends: Sequence[Backend]) -> frozenset[str]:
        """Return the hosts of `backends` to which every load balancer has failed to connect."""
        hosts = {
            f"{each.host.strip('[]')}/{each.address.rpartition(':')[2]}": each.host
            for each in backends
        }
        found = Group().map(lambda member: self._try_connections(member, hosts), self.cluster.lb)
        alive = {
            host
            for place, host in hosts.items()
            if any({f"refused {place}", f"blocked {place}"}.isdisjoint(lines) for lines in found)
        }
        return frozenset(hosts.values()) - alive

    def _try_connections(self, member: Member, places: Iterable[str]) -> Sequence[str]:
        endpoints = {"endpoints": " ".join(places)}
        return self.role.ask(member, CONNECTIONS_SCRIPT, endpoints, REACH_TIMEOUT).lines


def _problem(member: Member, result: ScriptResult) -> Problem | None:
    if result.succeeded:
        return None
    return Problem(member.name, "".join(result.lines[:1]), lines=tuple(result.lines[1:]))


def _try(state: State, host: Host, role: lb.LbRun, member: Member, routing: Routing) -> bool:
    result = lb.try_files(role, member, routing)
    if result.succeeded:
        return True
    advice = "The running site is unchanged. Correct the file, and run the same command again."
    return refuse(state, host, "\n".join(["nginx rejects nginx_site:", *result.lines, advice]))


@step("Have nginx test nginx_site")
def try_own_site(run: Run, member: Member) -> Commands:
    """Have nginx validate the nginx_site file, if the file has changed.

    This step runs early, so that an invalid file stops the deploy before the database is migrated
    or an app is restarted.
    """
    if not run.settings.nginx_site:
        return
    # A placeholder backend is enough, as the operator's file doesn't depend on the real backends.
    address = f"{run.cluster.app[0].url_address}:{run.settings.app_port}"
    backends = [Backend("0", address, run.decision.profile)]
    router = Router(run)
    app, static = router.proxied_app(is_final=True), run.decision.static
    routing = Routing(run.cluster.lb, backends, app, static=static, tls_files=router.tls_files)
    if lb.has_new_own_site(run, member, routing):
        yield FunctionCommand(_try, (run, member, routing), {})


def prepare(run: Run, member: Member) -> None:
    """Prepare a load balancer, without changing what it serves."""
    if member not in run.cluster.lb:
        return
    try_own_site(run, member)
    if version := run.decision.static:
        kept = set(Router(run).static_by_revision().values())
        static_files.install(run, member, run.cluster.lb, version, run.decision.static_folder, kept)
