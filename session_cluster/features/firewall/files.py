"""Renders an app's nftables rules, and the firewall files that all apps on a host share."""

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from ipaddress import IPv4Network, IPv6Network, collapse_addresses, ip_network

from roles.engine.templates import render
from session_cluster.features.firewall.facts import CLOSED_CHAIN
from session_cluster.features.firewall.paths import FirewallPaths
from session_cluster.features.firewall.plan import Service
from session_cluster.features.firewall.settings import FirewallSettings

# Each app has a rules file, whether or not the app enables the general firewall. If the app does
# enable it, the file starts with this marker. The kit's shell scripts keep the general firewall
# while at least one file has the marker.
ENABLED_BY_MARKER = "# Asked for by "
NOT_ENABLED = "# This app does not enable the general firewall"
# The script that loads the firewall raises nf_conntrack_max to at least this value. Tracking that
# many connections takes up to 80 MB of memory.
CONNECTIONS = 262_144
# A rule of `render_rules` that is limited to certain sources.
LIMITED_RULE = re.compile(
    r'(?P<head>.* input )ip6? saddr \{ (?P<sources>.*) \} (?P<tail>.*: (?P<service>\w+)")'
)


def _sources(networks: Iterable[str]) -> Iterator[str]:
    """Yield one source address match per IP version, or "" (any source) if `networks` is empty."""
    parsed = [ip_network(network) for network in networks]
    if not parsed:
        yield ""
    ipv4 = collapse_addresses(each for each in parsed if isinstance(each, IPv4Network))
    ipv6 = collapse_addresses(each for each in parsed if isinstance(each, IPv6Network))
    for family, found in {"ip": [*map(str, ipv4)], "ip6": [*map(str, ipv6)]}.items():
        if found:
            yield f"{family} saddr {{ {', '.join(found)} }} "


def _protocol_match(port: str) -> str:
    """Return the nftables match for a key of `firewall_open`, such as 9100/tcp or ip/112."""
    first, second = port.split("/")
    return f"meta l4proto {second}" if first == "ip" else f"{second} dport {first}"


def render_rules(
    settings: FirewallSettings, services: Sequence[Service], ssh_ports: Sequence[int], asks: bool
) -> list[str]:
    """Return the lines of the app's rules file; `asks` is whether the app enables the firewall."""
    allowed = [
        *((s.name, _protocol_match(s.port), s.sources) for s in services if s.sources is not None),
        *(("ssh_allow", f"tcp dport {port}", settings.ssh_allow) for port in ssh_ports),
        *(
            ("firewall_open", _protocol_match(port), networks)
            for port, networks in settings.firewall_open.items()
        ),
    ]
    head = f"{ENABLED_BY_MARKER}{settings.app_name}" if asks else NOT_ENABLED
    return [head] + [
        f"add rule inet session_cluster input {source}{protocol} accept "
        f'comment "{settings.app_name}: {setting}"'
        for setting, protocol, networks in allowed
        for source in _sources(networks)
    ]


def render_closings(app_name: str, ports: Collection[int]) -> list[str]:
    """Return the lines that close ports in the port filter, unless a rule accepts the sender."""
    closings = [
        f'add rule {CLOSED_CHAIN} tcp dport {port} drop comment "{app_name}"'
        for port in sorted(ports)
    ]
    # The general firewall's table reads these lines too, and lacks the chain.
    return [f"add chain {CLOSED_CHAIN}", *closings] if closings else []


def with_sources(
    rules: Iterable[str], services: Collection[str], sources: Collection[str], keeps_others: bool
) -> list[str]:
    """Return installed `rules` with new `sources` for the named services, at the same ports."""
    changed = []
    for rule in rules:
        found = LIMITED_RULE.fullmatch(rule)
        if not found or found["service"] not in services:
            changed.append(rule)
            continue
        allowed = [*sources, *(found["sources"].split(", ") if keeps_others else ())]
        changed += [f"{found['head']}{source}{found['tail']}" for source in _sources(allowed)]
    return list(dict.fromkeys(changed))


def firewall_table() -> str:
    return render("session-cluster/firewall.nft.j2", rules_folder=FirewallPaths.firewall_folder)


def port_filter_files() -> dict[str, str]:
    """Return the files that a host has with and without the general firewall, by path.

    The files are the port filter's table, the script that loads a table, the script's systemd unit,
    and a drop-in for nftables.service.
    """
    return {
        FirewallPaths.port_filter_table: render(
            "session-cluster/port-filter.nft.j2", rules_folder=FirewallPaths.firewall_folder
        ),
        FirewallPaths.firewall_loader: render(
            "session-cluster/firewall.sh.j2",
            table_file=FirewallPaths.firewall_table,
            port_filter_file=FirewallPaths.port_filter_table,
            note=FirewallPaths.firewall_note,
            connections=CONNECTIONS,
        ),
        FirewallPaths.firewall_unit_file: render(
            f"session-cluster/systemd/system/{FirewallPaths.firewall_unit}.j2",
            loader=FirewallPaths.firewall_loader,
        ),
        FirewallPaths.firewall_hook_file: render(
            "session-cluster/systemd/system/nftables.service.d/session-cluster.conf.j2",
            loader=FirewallPaths.firewall_loader,
        ),
    }
