"""Configures the virtual IP address, which keepalived moves between the load balancers.

A wrong address could lock out visitors or the operator. So after each change, the kit opens a new
SSH connection and requests the site at the address. If either test fails, the host reverts the
change.
"""

from collections.abc import Callable, Mapping, Sequence
from functools import partial

from pyinfra import host
from pyinfra.api import FunctionCommand, operation

from roles.engine.declared_script import Script
from roles.engine.installed_files import InstalledFile, checksum, in_base64, plain_files
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, on_trial
from session_cluster.features.virtual_ip.answering import unanswered
from session_cluster.features.virtual_ip.facts import FoundKeepalived
from session_cluster.features.virtual_ip.files import keepalived_files
from session_cluster.features.virtual_ip.paths import VirtualIpPaths
from session_cluster.features.virtual_ip.plan import (
    NoInterfaceError,
    address_in_use_error,
    find_vrrp_interfaces,
)
from session_cluster.shared.run.run import Run

# A function that requests the site at the virtual address, and returns an error message or None.
Visit = Callable[[], str | None]
VIRTUAL_IP_SCRIPT = Script(
    "session_cluster/features/virtual_ip/scripts/virtual_ip.sh", inputs="file_lines left trial"
)


def desired_files(run: Run, member: Member, lbs: Sequence[Member]) -> dict[str, str]:
    """Return keepalived's files by path; raises RefusedError if the host's facts are missing."""
    address, facts = run.settings.virtual_ip, run.facts(member)
    if not address:
        return {}
    try:
        links = find_vrrp_interfaces(address, member, facts)
    except NoInterfaceError:
        return {}
    texts = keepalived_files(address, lbs, member, links)
    if facts.keepalived.conf == "joined":
        del texts[VirtualIpPaths.keepalived_conf]
    return texts


def installed_files(run: Run, member: Member) -> list[InstalledFile]:
    lbs = run.cluster.every_lb
    return plain_files(desired_files(run, member, lbs)) if member in lbs else []


def preflight_error(run: Run, member: Member) -> str | None:
    lbs = run.cluster.lb
    # A skipped load balancer might hold the address, and would be mistaken for an outside host.
    if member in lbs and lbs == run.cluster.every_lb:
        return address_in_use_error(run.settings.virtual_ip, map(run.facts, lbs))
    return None


def _unused_addresses(run: Run, member: Member) -> list[str]:
    """Return the host's virtual addresses that no site will use after this deploy."""
    settings = run.settings
    return [
        found.address
        for found in run.facts(member).keepalived.addresses
        if found.address != settings.virtual_ip and set(found.apps) <= {settings.app_name}
    ]


def _file_line(path: str, text: str) -> str:
    is_script = path in (VirtualIpPaths.keepalived_check, VirtualIpPaths.keepalived_let_go)
    return f"{'0755' if is_script else '0644'} {path} {in_base64(text)}\n"


def _is_current(found: FoundKeepalived, texts: Mapping[str, str]) -> bool:
    if not texts:
        return True
    wanted = {path: checksum(text) for path, text in texts.items()}
    is_own = found.conf in ("joined", wanted.pop(VirtualIpPaths.keepalived_conf, ""))
    return found.runs and is_own and found.files == tuple(wanted.values())


@operation()
def configure_address(
    run: Run, member: Member, lbs: Sequence[Member], visit: Visit, newcomers: bool
) -> Commands:
    """Configure the virtual address on a load balancer, in one of two passes.

    The first pass updates the hosts that are already configured for the address, and adds any new
    hosts as VRRP peers. The second pass (`newcomers` is true) sets up the new hosts.

    The order matters, because keepalived sends advertisements only to its listed peers. A new host
    that was set up first would receive none, and would claim the address while another host still
    has it.
    """
    found = run.facts(member).keepalived
    known = run.settings.virtual_ip in {each.address for each in found.addresses}
    if known == newcomers:
        return
    texts, unused = desired_files(run, member, lbs), _unused_addresses(run, member)
    if unused or not _is_current(found, texts):
        file_lines = "".join(_file_line(path, text) for path, text in texts.items())
        variables = {"file_lines": file_lines, "left": " ".join(unused)}
        yield FunctionCommand(on_trial, (run, VIRTUAL_IP_SCRIPT, variables, visit), {})


def apply(run: Run, member: Member) -> None:
    """Queue both passes of `configure_address`."""
    lbs, visit = run.cluster.every_lb, partial(unanswered, run)
    name = "Configure the virtual address, and keep it if the site answers there"
    for newcomers in host.loop((False, True)):
        which = " (new load balancers)" if newcomers else ""
        configure_address(
            name=name + which, run=run, member=member, lbs=lbs, visit=visit, newcomers=newcomers
        )
