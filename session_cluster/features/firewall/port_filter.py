"""Decides which ports are closed on every host, also on one that gets no general firewall."""

from collections.abc import Iterator
from ipaddress import ip_address, ip_network

from roles.agent.slots.names import second_port_of
from roles.engine.member import Member
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.connections import needed_ports
from session_cluster.shared.cluster.facts import FactsOf, HostFacts

APP_PORTS = ("app_port", "second_port", "readiness_port")
REDIS_PORTS = ("redis_port", "redis_tls_port", "sentinel_port")


def private_ports(cluster: Cluster, member: Member, facts: HostFacts) -> set[int]:
    """Return the ports that the settings give to the app and to Redis on a host."""
    if cluster.settings.firewall == "off":
        return set()
    configured = cluster.ports(member)
    ports = {configured[name] for name in APP_PORTS if name in configured}
    if "readiness_port" in configured:
        ports.add(second_port_of(configured["readiness_port"]))
    # If another program has the second port, the app restarts in place and doesn't use that port.
    app_units = cluster.settings.paths.app_units
    ports -= {each.port for each in facts.listeners if each.unit not in app_units}
    if not apps_that_keep_redis_open(facts):
        ports |= {configured[name] for name in REDIS_PORTS if name in configured}
    return ports


def former_ports(cluster: Cluster, member: Member, facts: HostFacts) -> set[int]:
    """Return the ports that the app's JVMs and Redis still have from earlier settings.

    For example, Redis keeps running after a swap to `sticky`.
    """
    if cluster.settings.firewall == "off":
        return set()
    ports: list[int | None] = [slot.port for slot in facts.slots if slot.state != "empty"]
    has_used_redis = any(user.name == cluster.settings.app_name for user in facts.redis_users)
    if has_used_redis and not apps_that_keep_redis_open(facts):
        tls_port = facts.redis_tls.port if facts.redis_tls else None
        ports += [facts.redis_listens, tls_port, facts.sentinel_listens]
    return set(filter(None, ports)) - set(cluster.ports(member).values())


def apps_that_keep_redis_open(facts: HostFacts) -> list[str]:
    """Return the apps in a host's Redis that have no rules there, so their servers are unknown."""
    other_apps = facts.firewall.other_apps
    return [user.name for user in facts.redis_users if other_apps.get(user.name) == "unknown"]


def private_targets(cluster: Cluster, source: Member) -> list[Member]:
    """Return the other hosts whose private ports `source` connects to."""
    return [each for each in cluster.members if needed_ports(cluster, source, each)]


def source_errors(cluster: Cluster, source: Member, facts: FactsOf) -> Iterator[str]:
    """Yield an error for each host whose first rules would block the connections of `source`.

    The rules admit a host by its address in the inventory, but its kernel may send from another.
    """
    if cluster.settings.firewall == "off":
        return
    found = facts(source)
    for target in private_targets(cluster, source):
        sender = found.firewall.senders.get(target.address, source.address)
        # On the way to the Internet, NAT turns the sender's address into that of the inventory.
        is_translated = ip_address(target.address).is_global and not found.has_address(
            source.address
        )
        if sender == source.address or is_translated or facts(target).firewall.filters_app:
            continue
        ports = needed_ports(cluster, source, target)
        if not all(_is_opened(cluster, port, sender) for port in ports):
            yield (
                f"it connects to {target.name} from {sender}, but its address is "
                f"{source.address}, so the firewall of {target.name} would block it: set "
                f'"address": "{sender}" in its data in the inventory, or open port '
                f"{' and '.join(map(str, ports))} to {sender} in firewall_open."
            )


def _is_opened(cluster: Cluster, port: int, address: str) -> bool:
    networks = cluster.settings.firewall_open.get(f"{port}/tcp")
    if networks is None:
        return False
    return not networks or any(ip_address(address) in ip_network(each) for each in networks)
