"""Decides whether a host gets the kit's firewall."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass
from ipaddress import ip_address, ip_network

from session_cluster.features.firewall.facts import FirewallFacts
from session_cluster.features.firewall.settings import FirewallSettings, format_port
from session_cluster.features.firewall.sockets import app_of, is_service


@dataclass(frozen=True)
class Service:
    """A port (80/tcp) or IP protocol (ip/112) on which a host accepts the cluster's traffic.

    `sources` are the addresses that may connect. An empty collection allows everyone, and None
    allows only the host itself. `runs` is False if the kit doesn't run the service with the current
    settings, such as VRRP without a virtual IP.
    """

    name: str
    port: str
    sources: Collection[str] | None
    runs: bool = True


def enables_firewall(
    settings: FirewallSettings, services: Sequence[Service], facts: FirewallFacts
) -> bool:
    """Return whether this app enables the firewall on a host.

    With firewall="auto", the kit installs the firewall only if it doesn't conflict with the host's
    other services. Once installed, the firewall remains enabled, even if a conflict arises. So a
    service that is added later is blocked until `firewall_open` allows it.
    """
    mode = settings.firewall
    return mode == "on" or (
        mode == "auto" and no_firewall_reason(settings, services, facts) is None
    )


def has_firewall(
    settings: FirewallSettings, services: Sequence[Service], facts: FirewallFacts
) -> bool:
    """Return whether a host will have the kit's firewall, enabled by this app or another one."""
    return facts.firewall.is_used_by_others or enables_firewall(settings, services, facts)


def blocked_services(
    settings: FirewallSettings, services: Sequence[Service], facts: FirewallFacts
) -> list[str]:
    found = facts.firewall
    allowed = {each.port for each in services if each.runs} | {*settings.firewall_open}
    allowed |= {f"{port}/tcp" for port in (found.app_port, *found.ssh_ports)}
    adopted = {each.port for each in services if each.name == "adopt_apps"}
    apps = {settings.app_name, *found.other_apps}
    apps |= {app_of(each) for each in found.sockets if each.port in adopted}
    listening = {each.port: each.process for each in found.sockets if is_service(each, apps)}
    return [
        f"{process} at {format_port(port)}"
        for port, process in {**listening, **found.tunnels}.items()
        if port not in allowed and port not in found.published
    ]


def bypassing_ports(settings: FirewallSettings, facts: FirewallFacts) -> list[str]:
    """Return the ports that containers publish although `firewall_open` doesn't make them public.

    Connections to such a port bypass the firewall, so the firewall can't restrict them.
    """
    public = {port for port, sources in settings.firewall_open.items() if not sources}
    return [format_port(port) for port in facts.firewall.published if port not in public]


def no_firewall_reason(
    settings: FirewallSettings, services: Sequence[Service], facts: FirewallFacts
) -> str | None:
    """Return why firewall="auto" leaves a host without a firewall, with advice; otherwise None."""
    found = facts.firewall
    if found.files is not None:
        return None
    if found.another:
        return (
            f"another firewall is active ({found.another}): allow the cluster's connections there"
        )
    if blocked := blocked_services(settings, services, facts):
        return f"it would block {' and '.join(blocked)}: add what is needed to firewall_open"
    if ports := bypassing_ports(settings, facts):
        # The firewall can't protect these ports, because Docker's NAT rules forward most
        # connections past it. It could also lock out legitimate clients, by blocking connections
        # that use docker-proxy instead of NAT. IPv6 connections may take that route.
        return (
            f"it can't close the ports that containers publish ({', '.join(ports)}): publish them "
            "on 127.0.0.1 only, or open them to everyone in firewall_open"
        )
    unknown = [app for app, word in found.other_apps.items() if word == "unknown"]
    if unknown:
        return (
            f"{' and '.join(unknown)} on the same host has no firewall rules yet and would be "
            "blocked: deploy that app again with firewall set to auto or on"
        )
    return None


def lockout_error(
    settings: FirewallSettings, services: Sequence[Service], facts: FirewallFacts
) -> str | None:
    """Return an error if the setting `ssh_allow` would lock out the machine that runs the kit.

    The check is skipped if the source address of the kit's SSH connection is unknown.
    """
    allowed, origin = settings.ssh_allow, facts.firewall.ssh_from
    if not (allowed and origin and enables_firewall(settings, services, facts)):
        return None
    address = ip_address(origin.partition("%")[0])
    if any(address in ip_network(network) for network in allowed):
        return None
    return (
        f"ssh_allow has {', '.join(allowed)}, but this machine connects from {address} and would "
        "lock itself out: add that address or its network."
    )
