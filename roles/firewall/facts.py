"""Facts about a host's firewall."""

from collections.abc import Mapping
from dataclasses import dataclass

from roles.engine.facts import all_of, by_name, facts, flag, number, part, text
from roles.firewall.sockets import Socket, read_socket
from roles.system.containers import published_ports


@dataclass(frozen=True)
class FoundFirewall:
    """The firewall of a host.

    `rules` are the app's own; `files` is the checksum of the files that all apps share, None
    without the kit's firewall. `is_loaded` tells whether the kernel has them, now and after a
    reboot. `another` is a command that shows a firewall that isn't the kit's. `sockets` and
    `tunnels`, by their protocol, are read only before the host has the kit's firewall. `other_apps`
    tells for each other app whether it uses the firewall ("asks"), has rules only ("allows") or
    neither ("unknown"). `published` are the ports of containers, which bypass the firewall.
    """

    rules: tuple[str, ...] = all_of("firewall_rule")
    files: str | None = text(name="firewall_files")
    is_loaded: bool = flag("firewall_loaded")
    another: str | None = text(name="other_firewall")
    sockets: tuple[Socket, ...] = all_of("socket", read_socket)
    tunnels: Mapping[str, str] = by_name("tunnel")
    published: tuple[str, ...] = facts(published_ports)
    other_apps: Mapping[str, str] = by_name("other_app")
    ssh_ports: tuple[int, ...] = all_of("ssh_port", int)
    # The port of the app's active slot, which an earlier setting may have chosen.
    app_port: int | None = number(name="port")
    ssh_from: str | None = text()

    @property
    def is_used_by_others(self) -> bool:
        return "asks" in self.other_apps.values()


@dataclass(frozen=True)
class FirewallFacts:
    """The firewall of a host."""

    firewall: FoundFirewall = part(FoundFirewall)
