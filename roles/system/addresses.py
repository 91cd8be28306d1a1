"""Decides which of a host's addresses the other hosts should use."""

from roles.engine.member import Member
from roles.system.facts import HostAddress, SystemFacts

# Bridges to a host's own containers and VMs.
LOCAL_INTERFACES = ("docker", "br-", "virbr", "lxdbr", "lxcbr", "cni", "podman")


def candidates(facts: SystemFacts) -> list[str]:
    """Return a host's addresses, the best first: a private one, and the one that SSH uses."""
    ssh = next((each for each in facts.addresses if str(each.network.ip) == facts.ssh_to), None)

    def rank(each: HostAddress) -> tuple[bool, ...]:
        return (
            each.network.version != (ssh.network.version if ssh else 4),
            not each.network.ip.is_private,
            each != ssh,
            # Next to a public address, a private one often leads only to the provider's gateway.
            ssh is not None and each.interface == ssh.interface,
        )

    return [
        str(each.network.ip)
        for each in sorted(facts.addresses, key=rank)
        if each == ssh or not each.interface.startswith(LOCAL_INTERFACES)
    ]


def address_error(member: Member, facts: SystemFacts) -> str | None:
    """Report that a host lacks its configured address; None if it has it, or that is unknown."""
    found = candidates(facts)
    if not found or any(str(each.network.ip) == member.address for each in facts.addresses):
        return None
    others = f" Its other addresses: {', '.join(found[1:])}." if found[1:] else ""
    return (
        f"none of its interfaces has {member.address}, as is usual for a public address behind "
        f'NAT: set "address": "{found[0]}" in its data in the inventory.{others}'
    )
