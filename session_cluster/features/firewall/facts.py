"""Facts about a host's firewall."""

import re
from collections.abc import Mapping
from dataclasses import dataclass

from roles.engine.facts import all_of, by_name, facts, flag, number, part, text
from roles.system.containers import published_ports
from session_cluster.features.firewall.sockets import Socket, read_socket

PACKAGES = ("nftables",)
CLOSED_CHAIN = "inet session_cluster closed"
CLOSING_RULE = re.compile(rf"add rule {CLOSED_CHAIN} tcp dport (\d+) drop")


@dataclass(frozen=True, kw_only=True)
class FoundFirewall:
    """The current state of a host's firewall.

    `rules` are the lines of this app's rules file. `files` is the checksum of the general
    firewall's table, and `filter_files` that of the port filter's table and the files that load
    either table. Each is None if it isn't installed. `is_loaded` is true if the kit's nftables
    table is unchanged since it was loaded, and will be loaded again at boot. If the host has a
    firewall that the kit doesn't manage, `another` is the command that lists its rules.

    `sockets` are the listening sockets. `tunnels` are the network tunnels, keyed by IP protocol
    (such as ip/47 for GRE). Both show which traffic a new firewall would block, so they are
    gathered only while the general firewall isn't installed. `published` are the ports that
    containers publish, which bypass the firewall.

    `other_apps` maps each other app on the host to one of four values. "asks" means that the app
    enables the general firewall, and "closes" that it only closes its own ports. "allows" means
    that the app has a rules file, but closes nothing. "unknown" means that it has no rules file.
    """

    rules: tuple[str, ...] = all_of("firewall_rule")
    files: str | None = text(name="firewall_files")
    filter_files: str | None = text(name="port_filter_files")
    is_loaded: bool = flag("firewall_loaded")
    another: str | None = text(name="other_firewall")
    sockets: tuple[Socket, ...] = all_of("socket", read_socket)
    tunnels: Mapping[str, str] = by_name("tunnel")
    published: tuple[str, ...] = facts(published_ports)
    other_apps: Mapping[str, str] = by_name("other_app")
    ssh_ports: tuple[int, ...] = all_of("ssh_port", int)
    # The port on which the app's active JVM listens. The settings may name other ports by now.
    app_port: int | None = number(name="port")
    ssh_from: str | None = text()
    # The address from which this host sends, by the address of each host that it connects to.
    senders: Mapping[str, str] = by_name("sender")

    @property
    def closed_ports(self) -> set[int]:
        """The ports that this app's rules close in the port filter."""
        return {int(found[1]) for found in map(CLOSING_RULE.match, self.rules) if found}

    @property
    def filters_app(self) -> bool:
        """Whether the general firewall or the port filter already covers this app's ports."""
        return self.files is not None or bool(self.closed_ports)

    @property
    def is_used_by_others(self) -> bool:
        return "asks" in self.other_apps.values()


@dataclass(frozen=True)
class FirewallFacts:
    """The firewall of a host."""

    firewall: FoundFirewall = part(FoundFirewall)
