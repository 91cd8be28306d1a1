"""Derives what each role must know about the other roles, such as addresses and ports."""

from roles.app.environment import Peers
from roles.engine.member import Member
from roles.redis.app_environment import redis_connection, redis_defaults
from session_cluster.shared.cluster.cluster import Cluster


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


def unit_patterns(cluster: Cluster, member: Member) -> list[str]:
    """Return regular expressions for the site's units on a host that needrestart must not restart.

    nginx isn't among them, because roles/lb/needrestart.py lets it restart without an outage.
    """
    paths, name = cluster.settings.paths, cluster.settings.app_name
    return [
        *(["keepalived", f"session-cluster-{name}-hold"] if member in cluster.lb else []),
        *([name, rf"{name}\@\w+"] if member in cluster.app else []),
        *([paths.redis_server, paths.sentinel_service] if member in cluster.redis else []),
    ]
