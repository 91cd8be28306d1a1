"""Facts about a host's keepalived."""

from dataclasses import dataclass

from roles.engine.facts import all_of, flag, part, text
from roles.system.facts import SystemFacts


@dataclass(frozen=True)
class VirtualAddress:
    """A virtual IP address in keepalived, with its VRRP router ID and the apps that use it."""

    address: str
    router: int
    apps: tuple[str, ...]


def _virtual_address(value: str) -> VirtualAddress:
    address, router, *apps = value.split()
    return VirtualAddress(address, int(router), tuple(apps))


@dataclass(frozen=True)
class FoundKeepalived:
    """The state of keepalived on a host.

    `runs` means that the service is active and enabled. It is false while the host may still revert
    a configuration change that a deploy hasn't confirmed. `files` are the checksums of keepalived's
    files for the app's virtual address. `answers` is the MAC address of another host that has the
    virtual address.

    `conf` is the checksum of keepalived.conf if the kit wrote that file. If someone else wrote it,
    `conf` is "joined" if the file has an `include` for the kit's files, and "others" if it doesn't.
    """

    runs: bool = flag("keepalived", "runs")
    conf: str | None = text(name="keepalived_conf")
    files: tuple[str, ...] = all_of("keepalived_file")
    addresses: tuple[VirtualAddress, ...] = all_of("virtual_address", _virtual_address)
    answers: str | None = text(name="virtual_ip_answers")


@dataclass(frozen=True)
class VirtualIpFacts(SystemFacts):
    """A host's system facts, plus the state of keepalived."""

    keepalived: FoundKeepalived = part(FoundKeepalived)
