"""The virtual IP's part in the preflight checks, in --diff and in `patch`."""

from collections.abc import Iterator
from typing import cast

from roles.engine.installed_files import InstalledFile, plain_files
from roles.engine.member import Member
from session_cluster.features.virtual_ip.moving import move_address
from session_cluster.features.virtual_ip.plan import address_in_use_error
from session_cluster.features.virtual_ip.steps import VirtualIpRun, desired_files
from session_cluster.rollout.extensions import Extensions
from session_cluster.shared.run.run import Run


def preflight(run: Run, member: Member) -> Iterator[str | None]:
    lbs, own = run.cluster.lb, cast(VirtualIpRun, run)
    # A skipped load balancer might hold the address, and would be mistaken for an outside host.
    is_checked = member in lbs and lbs == run.cluster.every_lb
    if is_checked and run.command.revision and not run.command.rolls_back:
        yield address_in_use_error(run.settings.virtual_ip, map(own.facts, lbs))


def installed_files(run: Run, member: Member) -> list[InstalledFile]:
    lbs = run.cluster.every_lb
    return plain_files(desired_files(cast(VirtualIpRun, run), member, lbs)) if member in lbs else []


def leave_lb(run: Run, member: Member) -> None:
    move_address(cast(VirtualIpRun, run), member, run.cluster.lb)


EXTENSIONS = Extensions(preflight, installed_files=installed_files, leave_lb=leave_lb)
