"""Derives what each role must know about the other roles, such as addresses and ports."""

from roles.app.environment import Peers
from roles.engine.member import Member
from roles.firewall.plan import Service
from roles.firewall.settings import PROTOCOLS
from roles.redis.app_environment import redis_connection, redis_defaults
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.old_apps import old_ports


def app_peers(cluster: Cluster, redis_password: str | None = None, redis_ca: str = "") -> Peers:
    """Return the app's load balancers and Redis connection.

    `redis_ca` is the CA certificate of the Redis that the kit manages, if that Redis uses TLS.
    """
    settings, redis = cluster.settings, cluster.redis_group
    lbs = [lb.address for lb in cluster.every_lb]
    if not settings.uses_redis:
        return Peers(lbs, settings.uses_tls)
    connection = redis_connection(redis, redis_password or "", redis_ca)
    return Peers(lbs, settings.uses_tls, connection, redis_defaults(redis))


def services(cluster: Cluster, member: Member) -> list[Service]:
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
    # When the kit takes over a hand-made site, keep the old apps' ports open, so that their
    # existing clients can still connect.
    found += [Service("adopt_apps", f"{port}/tcp", []) for port in old_ports(cluster, member)]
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


def unit_patterns(cluster: Cluster, member: Member) -> list[str]:
    """Return regular expressions that match the site's systemd units on a host."""
    paths, name = cluster.settings.paths, cluster.settings.app_name
    return [
        *(["nginx", "keepalived", f"session-cluster-{name}-hold"] if member in cluster.lb else []),
        *([name, rf"{name}\@\w+"] if member in cluster.app else []),
        *([paths.redis_server, paths.sentinel_service] if member in cluster.redis else []),
    ]
