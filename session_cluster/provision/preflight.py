"""Preflight checks: can a host take its roles?"""

from datetime import UTC, datetime

from roles.app.artifact import Artifact
from roles.certificates.plan import certificate_on_host_error
from roles.engine.member import Member
from roles.lb.conflicts import nginx_clash
from roles.redis.preflight import redis_error
from roles.system.addresses import address_error
from roles.system.preflight import disk_error, not_root, too_few_sessions, wrong_system
from roles.virtual_ip.plan import virtual_address_error
from session_cluster.cluster.cluster import Cluster
from session_cluster.cluster.facts import HostFacts

# Redis before 6.2 has no ACLs for channels, nginx before 1.19.4 no ssl_reject_handshake.
OUTDATED = ("ubuntu", "22.04")
# All sites of an nginx can share these.
SHARED_PORTS = {"http_port", "https_port"}
# A release needs space for the upload, its layers, and a copy of them or the class archive.
RELEASE_FACTOR = 3
RELEASE_FREE_MB = 150


def preflight_error(
    cluster: Cluster, member: Member, facts: HostFacts, artifact: Artifact | None
) -> str | None:
    """Report why a host can't take its roles, and how to fix it; None if it can.

    `artifact` is the JAR to upload to an app server; None if there is none.
    """
    release_mb = 0
    if member in cluster.app and artifact is not None:
        release_mb = RELEASE_FACTOR * artifact.size // 2**20 + RELEASE_FREE_MB
    return (
        wrong_system(facts)
        or not_root(facts)
        or (address_error(member, facts) if needs_own_address(cluster, member, facts) else None)
        or too_few_sessions(facts)
        or _outdated_package(cluster, member, facts)
        or _port_of_other_app(cluster, member, facts)
        or _port_in_use(cluster, member, facts)
        or (_lb_error(cluster, member, facts) if member in cluster.lb else None)
        or redis_error(cluster.redis_group, member, facts)
        or disk_error(facts, lacks_role(cluster, member, facts), release_mb)
    )


def _lb_error(cluster: Cluster, member: Member, facts: HostFacts) -> str | None:
    return (
        nginx_clash(cluster.settings, facts)
        or certificate_on_host_error(cluster.settings, facts, datetime.now(UTC))
        or virtual_address_error(cluster.settings.virtual_ip, member, facts)
    )


def needs_own_address(cluster: Cluster, member: Member, facts: HostFacts) -> bool:
    """nginx doesn't bind to `address`, so a running load balancer may keep a translated one."""
    return any(role != "lb" or facts.lb_installed is None for role in cluster.roles(member))


def _outdated_package(cluster: Cluster, member: Member, facts: HostFacts) -> str | None:
    if (facts.system, facts.system_version) != OUTDATED:
        return None
    if cluster.redis_group.deploys(member):
        problem = "Redis is too old (its ACLs can't restrict channels)"
    elif member in cluster.lb and cluster.settings.uses_tls:
        problem = "nginx is too old for tls (it can't reject handshakes for other names)"
    else:
        return None
    return (
        f"its {problem}: it runs {' '.join(OUTDATED)}, expected Debian 12 or 13, or Ubuntu 24.04 "
        "or later."
    )


def _needed_ports(cluster: Cluster, member: Member) -> dict[int, str]:
    """Return the settings of the ports that a host can't do without."""
    ports = {port: setting for setting, port in cluster.ports(member).items()}
    if cluster.settings.restarts == "auto":
        # If it isn't free, the app server restarts in place.
        ports.pop(cluster.settings.second_port, None)
    return ports


def _port_of_other_app(cluster: Cluster, member: Member, facts: HostFacts) -> str | None:
    owners = _needed_ports(cluster, member)
    own = [site for site in facts.nginx_sites if site.file == cluster.settings.paths.site_link]
    for neighbour in facts.neighbours:
        setting = owners.get(neighbour.port)
        can_share = {setting, neighbour.setting} <= SHARED_PORTS
        # Sites with server_names can share a port, and join one without.
        was_first = any(neighbour.port in site.default_at for site in own)
        if setting and not (can_share and (cluster.settings.server_names or was_first)):
            return (
                f"{setting} is {neighbour.port}, and so is {neighbour.setting} of "
                f"{neighbour.app} on this host: choose another port"
                f"{', or set server_names for both apps' if can_share else ''}."
            )
    return None


def _port_in_use(cluster: Cluster, member: Member, facts: HostFacts) -> str | None:
    paths = cluster.settings.paths
    units = {
        "http_port": "nginx.service",
        "https_port": "nginx.service",
        "app_port": paths.unit,
        "second_port": paths.unit,
        "readiness_port": paths.unit,
        "redis_port": f"{paths.redis_server}.service",
        "redis_tls_port": f"{paths.redis_server}.service",
        "sentinel_port": f"{paths.sentinel_service}.service",
    }
    owners = _needed_ports(cluster, member)
    for listener in facts.listeners:
        setting = owners.get(listener.port)
        unit = paths.unit if listener.unit in paths.app_units else listener.unit
        if setting and unit != units[setting]:
            return (
                f"port {listener.port} is in use by {listener.command} ({listener.unit}): stop "
                f"it, or choose another {setting}."
            )
    return None


def lacks_role(cluster: Cluster, member: Member, facts: HostFacts) -> bool:
    """Return whether a host has a role that was never deployed there."""
    deployed = {"lb": facts.lb_installed, "app": facts.healthy, "redis": facts.redis}
    return any(deployed[role] is None for role in cluster.roles(member))
