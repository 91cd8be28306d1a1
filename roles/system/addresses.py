"""Decides which of a host's addresses the other hosts should use."""

from roles.engine.member import Member
from roles.system.facts import HostAddress, SystemFacts

# Name prefixes of bridge interfaces, which lead only to the host's own containers and VMs.
LOCAL_INTERFACES = ("docker", "br-", "virbr", "lxdbr", "lxcbr", "cni", "podman")


def candidates(facts: SystemFacts) -> list[str]:
    """Return the addresses at which other hosts may reach a host, the best first.

    Addresses with the same IP version as the kit's SSH connection come first. Within each version,
    private addresses come first. In a tie, the address that accepted the SSH connection wins.
    """
    ssh = next((each for each in facts.addresses if str(each.network.ip) == facts.ssh_to), None)

    def rank(each: HostAddress) -> tuple[bool, ...]:
        return (
            each.network.version != (ssh.network.version if ssh else 4),
            not each.network.ip.is_private,
            each != ssh,
            # Among the remaining addresses, rank those on the public interface last. At hosting
            # providers, a private address on that interface often reaches only the provider's
            # gateway. The interface of the SSH connection is assumed to be the public one.
            ssh is not None and each.interface == ssh.interface,
        )

    return [
        str(each.network.ip)
        for each in sorted(facts.addresses, key=rank)
        if each == ssh or not each.interface.startswith(LOCAL_INTERFACES)
    ]


def address_error(member: Member, facts: SystemFacts) -> str | None:
    """Return an error if no interface has the address that the inventory gives for the host.

    Returns None if an interface has that address, or if the host's addresses are unknown.
    """
    found = candidates(facts)
    if not found or any(str(each.network.ip) == member.address for each in facts.addresses):
        return None
    others = f" Its other addresses: {', '.join(found[1:])}." if found[1:] else ""
    return (
        f"none of its interfaces has {member.address}, as is usual for a public address behind "
        f'NAT: set "address": "{found[0]}" in its data in the inventory.{others}'
    )
