"""Derives the connections that a host accepts from its roles."""

from roles.engine.member import Member
from session_cluster.features.adoption.old_apps import old_ports
from session_cluster.features.firewall.plan import Service
from session_cluster.features.firewall.settings import PROTOCOLS
from session_cluster.shared.cluster.cluster import Cluster


def services_of(cluster: Cluster, member: Member) -> list[Service]:
    """Return the connections that a host's roles accept."""
    lbs = [lb.address for lb in cluster.every_lb]
    redis_clients = [each.address for each in (*cluster.every_app, *cluster.every_redis)]
    # The addresses that may connect to each port: [] allows everyone, and None allows no other
    # host. The lookup below deliberately has no default. If a new port is missing from this table,
    # the lookup raises KeyError instead of opening the port to everyone.
    sources: dict[str, list[str] | None] = {
        "http_port": [],
        "https_port": [],
        "app_port": lbs,
        "second_port": lbs,
        # No other host needs Actuator's separate port, because the deploy connects to that port
        # from the app server itself.
        "readiness_port": None,
        "redis_port": redis_clients,
        "redis_tls_port": redis_clients,
        "sentinel_port": redis_clients,
    }
    found = [
        Service(name, f"{port}/tcp", sources[name]) for name, port in cluster.ports(member).items()
    ]
    # Keep the old apps' ports open, so that their existing clients can still connect.
    # Once an old app has stopped, the settings may give its port to the deployed app.
    old = dict.fromkeys(old_ports(cluster, member))
    unused = (port for port in old if port not in cluster.ports(member).values())
    found += [Service("adopt_apps", f"{port}/tcp", []) for port in unused]
    if member in cluster.lb:
        own, known = cluster.settings.own_site, {each.port for each in found}
        found += [
            Service("nginx_site", p, [])
            for p in (own.public_ports if own else ())
            if p not in known
        ]
        vrrp, uses_vrrp = f"ip/{PROTOCOLS['vrrp']}", bool(cluster.settings.virtual_ip)
        found.append(Service("VRRP", vrrp, lbs if len(lbs) > 1 else None, uses_vrrp))
    return found
