"""Tests the TCP connections that the hosts need to each other, and suggests firewall rules."""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass

from roles.engine.declared_script import Script
from roles.engine.member import Member
from roles.system.packet_filter import iptables_for, opening_command
from session_cluster.shared.cluster.cluster import Cluster

# A function that runs a script as root on a host, and returns the output lines. The arguments are
# the host, the script and its variables.
Ask = Callable[[Member, Script, Mapping[str, str]], Sequence[str]]
CONNECTIONS_SCRIPT = Script("roles/system/scripts/connections.sh", inputs="endpoints")
PACKET_FILTER_SCRIPT = Script("roles/system/scripts/packet_filter.sh", inputs="iptables")


@dataclass(frozen=True)
class Blocked:
    """The ports of a host that another host can't connect to, with advice for the user."""

    ports: Sequence[int]
    advice: str


def needed_ports(cluster: Cluster, source: Member, target: Member) -> list[int]:
    port_settings = []
    if source in cluster.lb:
        port_settings += ["app_port", "second_port"]
    if source in cluster.app or cluster.redis_group.deploys(source):
        port_settings += [
            "redis_tls_port" if cluster.settings.redis_tls else "redis_port",
            "sentinel_port",
        ]
    ports = cluster.ports(target) if source != target else {}
    return [ports[setting] for setting in port_settings if setting in ports]


def blocked_from(
    ask: Ask, cluster: Cluster, source: Member, targets: Collection[Member]
) -> Iterator[Blocked]:
    """Yield the ports that `source` needs but can't reach, because of a firewall or routing."""
    needed = {target: needed_ports(cluster, source, target) for target in targets}
    endpoints = [f"{target.address}/{port}" for target in targets for port in needed[target]]
    lines = ask(source, CONNECTIONS_SCRIPT, {"endpoints": " ".join(endpoints)}) if endpoints else []
    for target in targets:
        if ports := [
            port for port in needed[target] if f"blocked {target.address}/{port}" in lines
        ]:
            advice = opening_advice(ask, target, ports, source)
            yield Blocked(ports, f"{source.name} can't connect to {target.name}. {advice}")


def opening_advice(ask: Ask, target: Member, ports: Collection[int], source: Member | None) -> str:
    """Return advice on opening `target`'s ports to `source`, or to visitors if `source` is None."""
    iptables = iptables_for(target.address)
    rules = ask(target, PACKET_FILTER_SCRIPT, {"iptables": iptables})
    address = source.address if source else None
    commands = [each for port in ports if (each := opening_command(rules, iptables, port, address))]
    way = (
        f"{address} to {target.address}"
        if source
        else f"your visitors (0.0.0.0/0) to {target.name}"
    )
    needed = f"Allow TCP port {' and '.join(map(str, ports))} from {way}"
    if not commands:
        return (
            f"{needed} in your provider's firewall (security group), and in any other on the way."
        )
    saved = "" if "ufw" in commands[0] else ", then save the rules (netfilter-persistent save)"
    return (
        f"{needed}, also in your provider's firewall. The firewall on {target.name} itself blocks "
        f"that: run `{' && '.join(commands)}` there{saved}."
    )
