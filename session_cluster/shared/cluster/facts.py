"""All facts that the roles need of a host, read in one round trip."""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from urllib.parse import unquote

from roles.agent.facts import ReportedFacts, facts_in
from roles.agent.health.judging import Expected, Health, health_of
from roles.agent.health.symptoms import parse_warning
from roles.app.facts import AppFacts
from roles.baseline.facts import BaselineFacts
from roles.engine.errors import RefusedError
from roles.engine.facts import all_of, by_name, fact, facts, flag, number, read_facts, text
from roles.engine.member import Member
from roles.firewall.facts import FirewallFacts
from roles.lb.facts import LbFacts
from roles.monitoring.facts import MonitoringFacts
from roles.redis.facts import RedisFacts
from roles.virtual_ip.facts import VirtualIpFacts
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.old_apps import FoundApp, found_apps


def _path(values: Sequence[str]) -> str:
    return unquote("".join(values[:1]), errors="surrogateescape")


@dataclass(frozen=True)
class HostFacts(
    LbFacts, AppFacts, RedisFacts, FirewallFacts, VirtualIpFacts, BaselineFacts, MonitoringFacts
):
    """A host's facts; None stands for what doesn't exist yet."""

    # They need the operator, but visitors notice nothing yet.
    warnings: tuple[str, ...] = all_of("warning", parse_warning)
    # All facts as text, for `role_health`.
    reported: ReportedFacts = facts(ReportedFacts)
    redis_accepts_writes: bool = flag()
    # The inode and the size of a load balancer's access log.
    log_end: str = text("0 0")
    # When it last loaded its configuration, by its own clock.
    last_cutover: int = number(0)
    # Its record of the start pages that have worked (roles/agent/entrance/start_pages.py).
    start_pages: str = text("")
    # The apps from before an adoption, by port: those that run, drain, or have been stopped and
    # had that many MB.
    old_apps: dict[int, FoundApp] = facts(found_apps)
    old_draining: tuple[int, ...] = all_of(read=int)
    old_stopped: dict[str, int] = by_name(read=int)
    # The Unix time of the last backup, and the error if the last attempt failed.
    backup_time: int = number(0)
    backup_error: str | None = text()
    backup_untested: bool = flag()
    # The file names of this site's backups.
    backups: tuple[str, ...] = all_of("backup")
    # The inventory that has deployed the site: its name in its project, and where it was.
    site_inventory: str = fact(_path)
    site_inventory_path: str = fact(_path)
    # The overrides of the app's properties that a plan has named.
    named_overrides: tuple[str, ...] = all_of("named_override")


# Returns a host's latest facts; raises RefusedError if they can't be read.
FactsOf = Callable[[Member], HostFacts]


def parse_facts(lines: Iterable[str]) -> HostFacts:
    return read_facts(HostFacts, facts_in(lines))


def expected_of(cluster: Cluster, member: Member) -> Expected:
    settings = cluster.settings
    return Expected(
        own_address=member.address,
        virtual_ip=settings.virtual_ip if member in cluster.lb else "",
        tls=settings.tls,
        replicas=len(cluster.every_redis) - 1 if cluster.redis_group.replicates else 0,
    )


def role_health(
    cluster: Cluster, member: Member, role: str, found: HostFacts | RefusedError
) -> Health:
    """Return a host's health in a role. It has symptoms only if the run `checks_health`."""
    if isinstance(found, RefusedError):
        return Health(outage="it can't be read", failover_problem="", symptoms=(), drift=())
    return health_of(role, found.reported, expected_of(cluster, member))
