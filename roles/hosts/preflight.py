"""Preflight checks: can a host take its roles?"""

from datetime import UTC, datetime

from roles.app.artifact import Artifact
from roles.certificates.plan import certificate_on_host_error
from roles.cluster import Cluster
from roles.engine.member import Member
from roles.lb.conflicts import nginx_clash
from roles.network.addresses import address_error
from roles.redis.memory import memory_error
from roles.redis.preflight import existing_redis_error, shared_redis_error
from roles.redis.sentinel.preflight import moved_ports
from roles.redis.tls.plan import redis_tls_error
from roles.survey import HostSurvey
from roles.virtual_ip.plan import virtual_address_error

SUPPORTED = {"debian": ("12", "13")}
ACCEPTED_UNTESTED = {"ubuntu": ("22.04", "24.04", "26.04")}
# Redis before 6.2 has no ACLs for channels, nginx before 1.19.4 no ssl_reject_handshake.
OUTDATED = ("ubuntu", "22.04")
# All sites of an nginx can share these.
SHARED_PORTS = {"http_port", "https_port"}
# Space for the packages of a role, with some reserve.
FREE_MB = 300
# Inodes for their files; a JRE alone has hundreds.
FREE_INODES = 5000
# A release needs space for the upload, its layers, and a copy of them or the class archive.
RELEASE_FACTOR = 3
RELEASE_FREE_MB = 150
# On one connection: the process that holds the lock, the upload, and two scripts.
LEAST_SESSIONS = 4


def preflight_error(
    cluster: Cluster, member: Member, survey: HostSurvey, artifact: Artifact | None
) -> str | None:
    """Report why a host can't take its roles, and how to fix it; None if it can.

    `artifact` is the JAR to upload to an app server; None if there is none.
    """
    return (
        _wrong_system(survey)
        or not_root(survey)
        or (address_error(member, survey) if needs_own_address(cluster, member, survey) else None)
        or _too_few_sessions(survey)
        or _outdated_package(cluster, member, survey)
        or _port_of_other_app(cluster, member, survey)
        or _port_in_use(cluster, member, survey)
        or nginx_clash(cluster, member, survey)
        or certificate_on_host_error(cluster, member, survey, datetime.now(UTC))
        or virtual_address_error(cluster, member, survey)
        or existing_redis_error(cluster, member, survey)
        or redis_tls_error(cluster, member, survey)
        or shared_redis_error(cluster, member, survey)
        or moved_ports(cluster, member, survey)
        or memory_error(cluster, member, survey)
        or _disk_full(cluster, member, survey, artifact)
    )


def needs_own_address(cluster: Cluster, member: Member, survey: HostSurvey) -> bool:
    """nginx doesn't bind to `address`, so a running load balancer may keep a translated one."""
    return any(role != "lb" or survey.lb_placed is None for role in cluster.roles(member))


def untested(survey: HostSurvey) -> bool:
    return survey.system_version in ACCEPTED_UNTESTED.get(survey.system, ())


def _wrong_system(survey: HostSurvey) -> str | None:
    if survey.system_version not in SUPPORTED.get(survey.system, ()) and not untested(survey):
        return (
            f"it runs {survey.system} {survey.system_version}: expected Debian 12 or 13 "
            "(Ubuntu LTS is accepted, untested)."
        )
    if survey.init != "systemd":
        return f"its PID 1 is {survey.init}: expected systemd."
    return None


def _too_few_sessions(survey: HostSurvey) -> str | None:
    if survey.max_sessions is None or survey.max_sessions >= LEAST_SESSIONS:
        return None
    return (
        f"its sshd allows {survey.max_sessions} sessions per connection, and the deploy needs "
        f"{LEAST_SESSIONS}: set MaxSessions to 10, the default, and reload ssh."
    )


def _outdated_package(cluster: Cluster, member: Member, survey: HostSurvey) -> str | None:
    if (survey.system, survey.system_version) != OUTDATED:
        return None
    if cluster.deploys_redis(member):
        problem = "Redis is too old (its ACLs can't restrict channels)"
    elif member in cluster.lb and cluster.settings.uses_tls:
        problem = "nginx is too old for tls (it can't reject handshakes for other names)"
    else:
        return None
    return (
        f"its {problem}: it runs {' '.join(OUTDATED)}, expected Debian 12 or 13, or Ubuntu 24.04 "
        "or later."
    )


def not_root(survey: HostSurvey) -> str | None:
    """Report that commands don't run as root; None if they do."""
    if survey.user == "root":
        return None
    return (
        f"commands run as {survey.user}: expected root; set `_sudo` to True in the inventory for "
        "an SSH user with sudo."
    )


def _needed_ports(cluster: Cluster, member: Member) -> dict[int, str]:
    """Return the settings of the ports that a host can't do without."""
    ports = {port: setting for setting, port in cluster.ports(member).items()}
    if cluster.settings.restarts == "auto":
        # If it isn't free, the app server restarts in place.
        ports.pop(cluster.settings.second_port, None)
    return ports


def _port_of_other_app(cluster: Cluster, member: Member, survey: HostSurvey) -> str | None:
    owners = _needed_ports(cluster, member)
    own = [site for site in survey.nginx_sites if site.file == cluster.settings.paths.site_link]
    for neighbour in survey.neighbours:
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


def _port_in_use(cluster: Cluster, member: Member, survey: HostSurvey) -> str | None:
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
    for listener in survey.listeners:
        setting = owners.get(listener.port)
        unit = paths.unit if listener.unit in paths.app_units else listener.unit
        if setting and unit != units[setting]:
            return (
                f"port {listener.port} is in use by {listener.command} ({listener.unit}): stop "
                f"it, or choose another {setting}."
            )
    return None


def _disk_full(
    cluster: Cluster, member: Member, survey: HostSurvey, artifact: Artifact | None
) -> str | None:
    # A deployed role has left its stamp, and its packages are installed.
    lacks_role = (
        (member in cluster.lb and survey.lb_placed is None)
        or (member in cluster.app and survey.healthy is None)
        or (cluster.deploys_redis(member) and survey.redis is None)
    )
    needed = {"/etc": 1, "/var": FREE_MB if lacks_role else FREE_MB // 10}
    if member in cluster.app and artifact is not None:
        needed["/opt"] = RELEASE_FACTOR * artifact.size // 2**20 + RELEASE_FREE_MB
    for folder, least in needed.items():
        free = survey.free_mb[folder]
        if free < least:
            return f"{folder} has {free} MB free, the deploy needs {least} MB: free up space."
    files = FREE_INODES if lacks_role else FREE_INODES // 10
    for folder, free in survey.free_inodes.items():
        if free < files:
            return (
                f"the file system of {folder} has {free} free inodes (df -i), the deploy needs "
                f"{files}: delete files that you don't need."
            )
    return None
