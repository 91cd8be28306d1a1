"""All facts that the roles need of a host, read in one round trip."""

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass
from urllib.parse import unquote

from roles.app.facts import AppFacts
from roles.baseline.facts import BaselineFacts
from roles.engine.facts import (
    all_of,
    by_name,
    fact,
    facts,
    facts_in,
    flag,
    number,
    read_facts,
    text,
)
from roles.engine.member import Member
from roles.firewall.facts import FirewallFacts
from roles.lb.facts import LbFacts
from roles.monitoring.facts import MonitoringFacts
from roles.redis.facts import RedisFacts
from roles.virtual_ip.facts import VirtualIpFacts
from session_cluster.shared.cluster.old_apps import FoundApp, found_apps
from session_cluster.shared.cluster.symptoms import Symptom, parse_warning


def _path(values: Sequence[str]) -> str:
    return unquote("".join(values[:1]), errors="surrogateescape")


@dataclass(frozen=True)
class HostFacts(
    LbFacts, AppFacts, RedisFacts, FirewallFacts, VirtualIpFacts, BaselineFacts, MonitoringFacts
):
    """A host's facts; None stands for what doesn't exist yet."""

    # They need the operator, but visitors notice nothing yet.
    warnings: tuple[str, ...] = all_of("warning", parse_warning)
    # Only if the health was checked.
    symptoms: tuple[Symptom, ...] = all_of("symptom", Symptom.parse)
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
