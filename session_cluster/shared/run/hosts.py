"""Reads the facts of an inventory's hosts concurrently, and caches them.

The facts are the state that facts.sh reports about a host. pyinfra plans the steps in one stage,
and executes them in a later stage. The facts are read afresh in each stage.
"""

from collections.abc import Hashable, Iterable
from functools import cache
from time import monotonic, time

from gevent import Greenlet, spawn
from pyinfra.api import Inventory
from pyinfra.api.state import StateStage

from roles.agent.queries import inspect_slots
from roles.agent.queries.inspect_slots import Inspections
from roles.engine.agent import call_of
from roles.engine.errors import RefusedError, UnreadableError
from roles.engine.member import InventoryHost, Member
from roles.engine.pyinfra_internals import are_readers_replaced, is_disconnected
from roles.engine.replies import NoReply, reply_in
from roles.engine.ssh.sudo import reconnect
from roles.engine.steps.run import Hosts
from roles.profile import Profile
from roles.system.preflight import not_root
from session_cluster.shared.cluster.cluster import Cluster, build_cluster
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.cluster.paths import Paths
from session_cluster.shared.run.gathering import FACTS_TIMEOUT, fact_variables, gather_facts

# For this long, the inspection for the printed plan also serves the rollout. A second one would
# delay a rollback, and make visitors wait again.
INSPECTION_VALID_SECONDS = 3


def refuse_missing_config() -> None:
    """Raise RefusedError if pyinfra has not read the kit's config.py."""
    if not are_readers_replaced():
        raise RefusedError(
            "This run would miss the kit's defaults and safety checks, because pyinfra was started "
            "outside the kit's folder: run `session-cluster pyinfra` with the same arguments."
        )


def inventory_hosts(inventory: Inventory) -> list[InventoryHost]:
    """Return the hosts of a pyinfra inventory with their merged data; raises RefusedError."""
    refuse_missing_config()
    return [InventoryHost(host.name, tuple(host.groups), host.data.dict()) for host in inventory]


@cache
def cluster_of(inventory: Inventory) -> Cluster:
    """Return the cluster of a pyinfra inventory. The cache gives all hosts the same object."""
    return build_cluster(inventory_hosts(inventory))


class ClusterHosts(Hosts):
    """The hosts of an inventory, with the cluster model, the settings and each host's facts."""

    paths: Paths
    # The release whose files facts.sh verifies, in addition to the files of the running release.
    desired_release = ""
    checks_health = False

    def __init__(self, inventory: Inventory) -> None:
        """Read the cluster; raises RefusedError."""
        self.cluster = cluster_of(inventory)
        self.settings = self.cluster.settings
        super().__init__(inventory, self.cluster.members, self.settings.paths)
        self._facts: dict[StateStage, dict[str, Greenlet[..., HostFacts | UnreadableError]]] = {}
        # Each host's facts as first read in the current pyinfra stage, before the command changed
        # the host.
        self.first_facts: dict[Member, HostFacts] = {}
        # The Redis keys that may hold sessions of the kit's own test requests. These keys are
        # excluded when sessions are counted.
        self.test_sessions = set[str]()
        self._inspections_for_plan: dict[Hashable, tuple[float, Inspections | None]] = {}
        # The hosts whose last reading has failed. `refresh` keeps their earlier facts.
        self.unreadable: dict[Member, UnreadableError] = {}
        # The hosts whose connection was lost at some point, even if it works again.
        self.disconnected = set[Member]()

    @property
    def test_session_ids(self) -> list[str]:
        """The session IDs in `test_sessions`, without the Redis namespace (the key prefix).

        An old JVM that is still draining may store a test session under a previous namespace. The
        full key would not match that session, but the ID does.
        """
        return sorted(key.rpartition(":")[2] for key in self.test_sessions)

    def facts(self, member: Member) -> HostFacts:
        """Return a host's facts; raises RefusedError if they can't be read."""
        found = self.facts_or_error(member)
        if isinstance(found, UnreadableError):
            raise found
        return found

    def host_time(self) -> float:
        """Return the time by the hosts' clocks, which decide when `linger` ends.

        The hosts synchronize their clocks, but the control machine's may be wrong.
        """
        return next((self.facts(each).host_time() for each in self.cluster.app), time())

    def require_root(self, member: Member) -> None:
        if reason := not_root(self.facts(member)):
            raise RefusedError(f"{member.name}: {reason}")

    def facts_or_error(self, member: Member) -> HostFacts | UnreadableError:
        if member.name not in self._facts.get(self.stage, {}):
            self.start_reading()
        return self._facts[self.stage][member.name].get()

    def start_reading(self) -> None:
        """Request the facts of each host that has none in this stage, without waiting for them."""
        if self.stage not in self._facts:
            self.first_facts.clear()
        jobs = self._facts.setdefault(self.stage, {})
        for each in self.members:
            if each.name not in jobs:
                jobs[each.name] = spawn(self._try_to_read, each)

    def forget(self, member: Member) -> None:
        """Discard a host's facts, because the host has changed."""
        self._facts.get(self.stage, {}).pop(member.name, None)

    def refresh(self, member: Member) -> None:
        """Read a host again, but keep its last facts if that fails."""
        job = spawn(self._try_to_read, member)
        if isinstance(job.get(), HostFacts):
            self._facts.setdefault(self.stage, {})[member.name] = job

    def restore_connection(self, member: Member) -> None:
        """Connect again if the connection was lost, so that the run can recover and report."""
        if is_disconnected(self.host(member)):
            self.disconnected.add(member)
            reconnect(self.host(member))

    def inspect_sessions(self, servers: Iterable[Member], profile: Profile) -> None:
        """Test whether the servers' live sessions can move to `profile`, and update the facts."""
        for server in servers:
            facts = self.facts(server)
            in_memory = any(slot.process and slot.profile.saves_sessions for slot in facts.slots)
            is_swap = in_memory and profile.in_redis
            if is_swap or any(slot.needs_inspection for slot in facts.slots):
                self._facts[self.stage][server.name] = spawn(self._inspect, server, facts, profile)

    def _inspect(self, server: Member, facts: HostFacts, profile: Profile) -> HostFacts:
        subject = server, profile, *((slot.state, slot.process) for slot in facts.slots)
        began, found = self._inspections_for_plan.pop(subject, (0.0, None))
        if not found or monotonic() - began > INSPECTION_VALID_SECONDS:
            target = inspect_slots.TargetProfile(profile)
            call, began = call_of(inspect_slots.main, self.paths.layout, target), monotonic()
            reply = reply_in(Inspections, self.ask(server, *call, FACTS_TIMEOUT))
            found = None if isinstance(reply, NoReply) else reply
        if self.stage == StateStage.Prepare:
            self._inspections_for_plan[subject] = began, found
        return facts.with_inspection(found or Inspections())

    def used_redis(self) -> set[str]:
        """Return the Redis hosts that running apps use for sessions directly, without Sentinel."""
        slots = (self.facts(server).slot("active") for server in self.cluster.app)
        stores = filter(None, (slot.session_store for slot in slots if slot.listens))
        return {
            host.strip("[]") for store in stores if not store.uses_sentinel for host in store.hosts
        }

    def _try_to_read(self, member: Member) -> HostFacts | UnreadableError:
        variables = fact_variables(self.cluster, member, self.desired_release, self.checks_health)
        variables["test_session_ids"] = " ".join(self.test_session_ids)
        self.restore_connection(member)
        try:
            facts = gather_facts(self, member, variables)
        except UnreadableError as error:
            self.unreadable[member] = error
            return error
        self.unreadable.pop(member, None)
        self.first_facts.setdefault(member, facts)
        return facts
