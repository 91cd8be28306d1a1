"""Loads a routing on the load balancers that don't have it yet."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace

from gevent.pool import Group

from roles.engine.member import Member
from roles.lb import steps as lb
from roles.lb.static_files import bridge_between
from session_cluster.rollout.model import Slot
from session_cluster.rollout.problems import Problem, problems_of
from session_cluster.rollout.progress import Progress
from session_cluster.shared.cluster.cluster import Cluster

# In seconds.
REACH_TIMEOUT = 30


@dataclass
class LoadBalancers:
    """The load balancers, and what each has loaded; `role` is the lb role's view of the hosts."""

    cluster: Cluster
    role: lb.LbRun
    progress: Progress
    _loaded: dict[Member, str | None] = field(default_factory=dict)
    # The versions of the static files that they serve.
    _static: set[str] = field(default_factory=set)

    def read(self) -> None:
        """Take from the facts what each has loaded."""
        self._loaded = {m: lb.loaded_fingerprint(self.role.facts(m)) for m in self.cluster.lb}
        self._static = {self.role.facts(member).static for member in self.cluster.lb}

    def outdated(self, routing: lb.Routing) -> list[Member]:
        loaded = self._loaded.items()
        return [each for each, has in loaded if has != lb.fingerprint(self.role, each, routing)]

    def load(self, routing: lb.Routing) -> list[Problem]:
        bridge = self._bridge_to(routing.static)
        if bridge and (problems := self._load_all(replace(routing, static=bridge, drains=False))):
            return problems
        if routing.static:
            self._static = {routing.static}
        return self._load_all(routing)

    def _bridge_to(self, static: str) -> str | None:
        """Return the static files that all must serve before any serves these; None if none."""
        if len(self._static) != 1:
            return None
        (served,) = self._static
        bridge = bridge_between(served, static)
        is_prepared = all(bridge in self.role.facts(m).static_versions for m in self.cluster.lb)
        return bridge if is_prepared else None

    def _load_all(self, routing: lb.Routing) -> list[Problem]:
        return problems_of(lambda member: self.load_on(member, routing), self.outdated(routing))

    def load_on(self, member: Member, routing: lb.Routing) -> Problem | None:
        result = lb.load(self.role, member, routing)
        if not result.succeeded:
            return Problem(member.name, "".join(result.lines[:1]), tuple(result.lines[1:]))
        self._loaded[member] = lb.fingerprint(self.role, member, routing)
        self.progress.say(member.name, result.lines)
        return None

    def unreached(self, slots: Sequence[Slot]) -> list[Problem]:
        """Test the ports of these slots, which another firewall may block."""
        places = {f"{self.cluster.member(s.server).address}/{s.port}": s for s in slots}
        lbs = self.cluster.lb if places else ()
        found = Group().map(lambda member: self._unreached(member, places), lbs)
        return [problem for problems in found for problem in problems]

    def _unreached(self, member: Member, places: Mapping[str, Slot]) -> list[Problem]:
        endpoints = {"endpoints": " ".join(places)}
        result = self.role.ask(member, "connections", endpoints, REACH_TIMEOUT)
        return [
            Problem(slot.server, reason, obstacle=reason)
            for place, slot in places.items()
            for reason in [
                f"{member.name} does not reach port {slot.port}; open it between the hosts"
            ]
            if f"open {place}" not in result.lines
        ]
