"""The virtual address: one load balancer has it, and another one takes over if that one fails.

A wrong address could lock out visitors or the operator. So each host reverts the change unless a
new SSH connection and a request to the address succeed.
"""

from collections.abc import Callable, Sequence

from pyinfra.api.command import FunctionCommand
from pyinfra.api.host import Host
from pyinfra.api.operation import operation
from pyinfra.api.state import State
from pyinfra.context import host

from roles.engine.installed_files import checksum, in_base64
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, on_trial
from roles.engine.steps.run import RoleRun
from roles.virtual_ip.facts import VirtualIpFacts
from roles.virtual_ip.files import keepalived_files
from roles.virtual_ip.paths import VirtualIpPaths
from roles.virtual_ip.plan import find_links
from roles.virtual_ip.settings import VirtualIpSettings

VirtualIpRun = RoleRun[VirtualIpSettings, VirtualIpFacts]
# Requests the site at the address, and returns the error.
Visit = Callable[[], str | None]


def desired_files(run: VirtualIpRun, member: Member, lbs: Sequence[Member]) -> dict[str, str]:
    """Return keepalived's files for a load balancer; raises RefusedError without its facts."""
    address, facts = run.settings.virtual_ip, run.facts(member)
    links = find_links(address, member, facts) if address else ""
    if isinstance(links, str):
        return {}
    texts = keepalived_files(address, lbs, member, links)
    if facts.keepalived.conf == "joined":
        del texts[VirtualIpPaths.keepalived_conf]
    return texts


def _unused_addresses(run: VirtualIpRun, member: Member) -> list[str]:
    """Return the host's virtual addresses that no site uses after this run."""
    settings = run.settings
    return [
        found.address
        for found in run.facts(member).keepalived.addresses
        if found.address != settings.virtual_ip and set(found.apps) <= {settings.app_name}
    ]


def _is_current(run: VirtualIpRun, member: Member, lbs: Sequence[Member]) -> bool:
    found, texts = run.facts(member).keepalived, desired_files(run, member, lbs)
    if not texts:
        return True
    wanted = {path: checksum(text) for path, text in texts.items()}
    is_own = found.conf in ("joined", wanted.pop(VirtualIpPaths.keepalived_conf, ""))
    return found.runs and is_own and found.files == tuple(wanted.values())


def _hold(
    state: State, host: Host, run: VirtualIpRun, member: Member, lbs: Sequence[Member], visit: Visit
) -> bool:
    scripts = (VirtualIpPaths.keepalived_check, VirtualIpPaths.keepalived_let_go)
    file_lines = [
        f"{'0755' if path in scripts else '0644'} {path} {in_base64(text)}\n"
        for path, text in desired_files(run, member, lbs).items()
    ]
    variables = {
        "file_lines": "".join(file_lines),
        "left": " ".join(_unused_addresses(run, member)),
    }
    return on_trial(state, host, run, "virtual_ip", variables, visit)


@operation()
def hold(
    run: VirtualIpRun, member: Member, lbs: Sequence[Member], visit: Visit, newcomers: bool
) -> Commands:
    """Configure the virtual address on a load balancer.

    Those that have it configured are updated before `newcomers`: a new one that gets no messages
    from its peers would take the address.
    """
    known = run.settings.virtual_ip in {
        found.address for found in run.facts(member).keepalived.addresses
    }
    if known == newcomers:
        return
    if _unused_addresses(run, member) or not _is_current(run, member, lbs):
        yield FunctionCommand(_hold, (run, member, lbs, visit), {})


def apply(run: VirtualIpRun, member: Member, lbs: Sequence[Member], visit: Visit) -> None:
    """Configure the virtual address on a load balancer, and keep it if the site answers there."""
    for newcomers in host.loop((False, True)):
        hold(
            name="Configure the virtual address, and keep it if the site answers there"
            + (" (new load balancers)" if newcomers else ""),
            run=run,
            member=member,
            lbs=lbs,
            visit=visit,
            newcomers=newcomers,
        )
