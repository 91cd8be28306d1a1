"""The expected units, ports and files on each host, computed from the cluster's settings."""

from dataclasses import dataclass
from ipaddress import IPv6Address, ip_address

from roles.app.actuator import LOOPBACK
from roles.engine.member import Member
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.paths import Paths

# Sessions expire by the app servers' clocks: a wrong one logs visitors out too early or too late.
MAX_CLOCK_DIFFERENCE = 5
NO_SERVICES = "this Redis host has no services, because the site doesn't use Redis"


@dataclass(frozen=True)
class FileRule:
    """A file or folder, its owner (with the group if that matters) and its least strict mode."""

    path: str
    owner: str
    loosest: int


def units(cluster: Cluster, member: Member) -> list[str]:
    """Return the systemd units that must run on a member."""
    found = []
    if member in cluster.lb:
        found.append("nginx.service")
        found += ["keepalived.service"] if cluster.settings.virtual_ip else []
    if member in cluster.app:
        paths = Paths(cluster.settings.app_name)
        found += [paths.unit, *([paths.follower_unit] if cluster.redis_group.replicates else [])]
    if cluster.redis_group.deploys(member):
        found.append(f"{Paths.redis_server}.service")
        found += [f"{Paths.sentinel_service}.service"] if cluster.redis_group.replicates else []
        found += [f"{Paths.redis_renewal}.timer"] if cluster.settings.renews_redis_tls else []
    return found


def bindings(cluster: Cluster, member: Member, ipv6: bool) -> dict[int, set[str]]:
    """Return the ports of a member's roles, each with its expected addresses.

    `ipv6` tells whether the host can open an IPv6 socket.
    """
    settings = cluster.settings
    found = dict[int, set[str]]()
    if member in cluster.lb and not settings.nginx_site:
        all_addresses = {"0.0.0.0", "::"} if ipv6 else {"0.0.0.0"}
        found |= {port: all_addresses for port in settings.listen_ports}
    if member in cluster.app:
        found[settings.app_port] = {member.address}
        if settings.actuator.binds_to_loopback:
            found[settings.actuator.port] = {LOOPBACK}
    if cluster.redis_group.deploys(member):
        ports = [
            settings.redis_app_port,
            *([settings.sentinel_port] if cluster.redis_group.replicates else []),
        ]
        found |= {port: {member.address, "127.0.0.1"} for port in ports}
    return found


def parse_bindings(listening: str) -> list[tuple[int, str]]:
    """Parse the output of `ss -Hltn`; return IPv4-mapped IPv6 addresses as IPv4."""
    found = []
    for line in listening.splitlines():
        address, _, port = line.split()[3].rpartition(":")
        address = address.partition("%")[0].strip("[]")
        # An IPv6 socket that accepts IPv4 too is shown as *.
        for parsed in map(ip_address, ("::", "0.0.0.0") if address == "*" else (address,)):
            mapped = parsed.ipv4_mapped if isinstance(parsed, IPv6Address) else None
            found.append((int(port), str(mapped or parsed)))
    return found


def files(cluster: Cluster, member: Member) -> list[FileRule]:
    """Return the files on a member that need a certain owner and mode."""
    paths = Paths(cluster.settings.app_name)
    root_and_app = f"root:{cluster.settings.app_name}"
    found = []
    if member in cluster.lb:
        found += [FileRule(paths.site_file, "root", 0o644)]
        found += [FileRule(paths.upstream_file, "root", 0o644)]
        if cluster.settings.uses_tls:
            _, key = cluster.settings.certificate_files(paths.certificate_file)
            # If nginx_site inherits or includes its certificate, only nginx knows the path.
            found += [FileRule(key, "root", 0o640)] if key else []
            found += [FileRule(Paths.ticket_key, "root", 0o600)]
    if member in cluster.app:
        found += [FileRule(paths.environment_file, "root", 0o640)]
        found += [FileRule(paths.properties_file, root_and_app, 0o640)]
        found += [FileRule(paths.home, "root:root", 0o755)]
        found += [FileRule(paths.releases, root_and_app, 0o750)]
        found += [FileRule(paths.unit_file, "root", 0o644)]
        found += [FileRule(f"{paths.current}/SHA256SUMS", "root", 0o644)]
        app = f"{cluster.settings.app_name}:{cluster.settings.app_name}"
        # An app that runs as an existing user keeps its own folders.
        folders = (paths.app_state, paths.app_logs, paths.app_cache)
        own = () if cluster.settings.app_user else folders
        found += [FileRule(folder, app, 0o750) for folder in own]
    if cluster.redis_group.deploys(member):
        found += [FileRule(paths.redis_password_file, "root", 0o600)]
        redis = [Paths.redis_users, Paths.redis_conf, Paths.redis_settings]
        if cluster.redis_group.replicates:
            redis += [Paths.sentinel_conf, Paths.sentinel_users_file]
            found += [FileRule(Paths.sentinel_password_file, "root", 0o600)]
        found += [FileRule(path, "redis", 0o640) for path in redis]
        if cluster.settings.own_redis_tls:
            found += [FileRule(Paths.redis_certificate, "root:redis", 0o640)]
        if cluster.settings.renews_redis_tls:
            found += [FileRule(Paths.redis_ca, "root", 0o600)]
    return found
