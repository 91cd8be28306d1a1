"""Combines the facts of all roles and features into one class, and derives a host's health."""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from datetime import datetime
from time import time
from urllib.parse import unquote

from roles.agent.facts import ReportedFacts, facts_in
from roles.agent.health.judging import Expected, Health, health_of, warnings_in
from roles.agent.health.of_redis import RedisHealth
from roles.app.facts import AppFacts
from roles.engine.errors import RefusedError
from roles.engine.facts import all_of, fact, facts, flag, number, read_facts, text
from roles.engine.member import Member
from roles.lb.facts import LbFacts
from roles.redis.facts import RedisFacts
from session_cluster.features.adoption.declarations import AdoptionFacts
from session_cluster.features.baseline.declarations import BaselineFacts
from session_cluster.features.certificates.facts import CertificateFacts
from session_cluster.features.firewall.facts import FirewallFacts
from session_cluster.features.monitoring.declarations import MonitoringFacts
from session_cluster.features.virtual_ip.facts import VirtualIpFacts
from session_cluster.shared.cluster.cluster import Cluster


def _path(values: Sequence[str]) -> str:
    return unquote("".join(values[:1]), errors="surrogateescape")


def _clock_offset(values: Sequence[str]) -> float:
    return float(values[0]) - time() if values else 0.0


@dataclass(frozen=True)
class PastRun:
    """An entry of the audit log. The times are Unix times by the clock of its control machine."""

    began: float
    ended: float
    has_failed: bool
    work: str


def _past_run(value: str) -> PastRun:
    began, ended, outcome, work = value.split(maxsplit=3)
    first, last = (datetime.fromisoformat(each).timestamp() for each in (began, ended))
    return PastRun(first, last, outcome != "succeeded", work)


@dataclass(frozen=True, kw_only=True)
class HostFacts(
    BaselineFacts,
    CertificateFacts,
    VirtualIpFacts,
    FirewallFacts,
    MonitoringFacts,
    AdoptionFacts,
    LbFacts,
    AppFacts,
    RedisFacts,
    RedisHealth,
):
    """The state that facts.sh has read from a host. None means that an item doesn't exist yet."""

    # Problems that the operator must fix, but that don't affect visitors yet.
    warnings: tuple[str, ...] = facts(lambda found: warnings_in(ReportedFacts(found)))
    # All facts as unparsed text, which `role_health` evaluates.
    reported: ReportedFacts = facts(ReportedFacts)
    # The current end of a load balancer's access log, as "INODE SIZE". The kit can later read from
    # this position to get only the new requests.
    log_end: str = text("0 0")
    # The Unix time at which a load balancer last loaded its nginx configuration, by that host's
    # clock.
    last_cutover: int = number(0)
    # By how many seconds the host's clock is ahead of the control machine's.
    clock_offset: float = fact(_clock_offset, "host_time")
    past_runs: tuple[PastRun, ...] = all_of("past_run", _past_run)
    # The HTTP status of each of the site's start pages, such as /. A deploy records the statuses on
    # the load balancer, so that later checks can detect a change (see
    # roles/agent/entrance/start_pages.py).
    start_pages: str = text("")
    # Whether an app that the kit didn't start serves the site, and the ports of those that drain.
    has_old_app: bool = fact(bool, "old_app")
    old_draining: tuple[int, ...] = all_of(read=int)
    # Whether the kit's firewall or port filter is active, for this app or another one.
    has_kits_firewall: bool = flag("firewall_loaded")
    # The Unix time of the last backup, and the error if the last attempt failed.
    backup_time: int = number(0)
    backup_error: str | None = text()
    # Whether the last backup was made without a test restore.
    backup_untested: bool = flag()
    # The file names of this site's backups.
    backups: tuple[str, ...] = all_of("backup")
    # The inventory file from which the site was deployed. `site_inventory` is the path within the
    # operator's project. `site_inventory_path` is the full path on the machine that deployed.
    site_inventory: str = fact(_path)
    site_inventory_path: str = fact(_path)
    # A deploy prints a notice when the kit overrides one of the app's Spring properties. This field
    # has a checksum for each printed notice, so that later deploys don't repeat the notice.
    named_overrides: tuple[str, ...] = all_of("named_override")

    def host_time(self) -> float:
        """Return the current Unix time by the host's clock."""
        return time() + self.clock_offset

    @property
    def makes_backups(self) -> bool:
        """Whether a backup of this host has ever been made or tried."""
        return bool(self.backup_time or self.backup_error)


# A function that returns a host's latest facts, or raises RefusedError if they can't be read.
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
    """Return a host's health in a role.

    The result includes symptoms (the problems that health checks find) only if the facts were
    gathered with `ClusterHosts.checks_health` enabled.
    """
    if isinstance(found, RefusedError):
        return Health(outage="it can't be read", failover_problem="", symptoms=(), drift=())
    return health_of(role, found.reported, expected_of(cluster, member))
