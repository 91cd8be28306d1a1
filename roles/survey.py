"""The survey of a host: all facts that the subjects need, read in one round trip."""

from collections.abc import Iterable
from dataclasses import dataclass

from roles.app.facts import AppFacts
from roles.backups.facts import BackupFacts
from roles.certificates.facts import CertificateFacts
from roles.engine.facts import facts_in, read_facts
from roles.firewall.facts import FirewallFacts
from roles.hosts.facts import SystemFacts
from roles.lb.facts import LbFacts
from roles.network.facts import NetworkFacts
from roles.redis.facts import RedisFacts
from roles.redis.sentinel.facts import SentinelFacts
from roles.reports.facts import ReportFacts
from roles.virtual_ip.facts import VirtualIpFacts


@dataclass(frozen=True)
class HostSurvey(
    SystemFacts,
    NetworkFacts,
    LbFacts,
    CertificateFacts,
    AppFacts,
    RedisFacts,
    SentinelFacts,
    FirewallFacts,
    VirtualIpFacts,
    BackupFacts,
    ReportFacts,
):
    """A host's facts; None stands for what doesn't exist yet."""


def parse_survey(lines: Iterable[str]) -> HostSurvey:
    """Read the output of survey.sh."""
    return read_facts(HostSurvey, facts_in(lines))
