"""The firewall's part in the preflight checks and in the plan."""

from collections.abc import Iterator

from roles.engine.installed_files import InstalledFile
from roles.engine.member import Member
from session_cluster.features.firewall import rules
from session_cluster.features.firewall.declarations import DECLARATIONS
from session_cluster.features.firewall.plan import has_firewall, lockout_error
from session_cluster.features.firewall.services import services
from session_cluster.features.firewall.steps import firewall_run
from session_cluster.rollout.extensions import Extensions
from session_cluster.shared.run.run import Run


def preflight(run: Run, member: Member) -> Iterator[str | None]:
    own = firewall_run(run)
    if run.command.revision and not run.command.rolls_back:
        yield lockout_error(own.settings, services(run.cluster, member), own.facts(member))


def packages(run: Run, member: Member) -> tuple[str, ...]:
    own = firewall_run(run)
    is_needed = has_firewall(own.settings, services(run.cluster, member), own.facts(member))
    return DECLARATIONS.known_packages if is_needed else ()


def installed_files(run: Run, member: Member) -> list[InstalledFile]:
    return rules.installed_files(firewall_run(run), member, services(run.cluster, member))


def announced_firewall(run: Run) -> list[str]:
    hosts = {member: services(run.cluster, member) for member in run.members}
    return rules.announced_firewall(firewall_run(run), hosts)


EXTENSIONS = Extensions(preflight, packages, installed_files, host_changes=announced_firewall)
