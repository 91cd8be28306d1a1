"""Preflight checks, which verify before any change that a host is fit for its roles."""

from collections.abc import Iterator

from roles.app.artifact import Artifact
from roles.app.ownership import foreign_to_app, has_foreign_unit, is_app_server
from roles.engine.member import Member
from roles.lb.conflicts import added_tls_error, nginx_clashes
from roles.lb.ownership import foreign_to_lb, is_load_balancer
from roles.redis.preflight import AS_EXTERNAL, redis_errors
from roles.system.addresses import address_error
from roles.system.facts import CONTAINER, Listener
from roles.system.preflight import disk_error, not_root, too_few_sessions, wrong_system
from session_cluster.features.certificates import steps as certificates
from session_cluster.features.virtual_ip.plan import virtual_address_error
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import HostFacts

# The distribution whose Redis and nginx are too old for some features. ACLs for channels need Redis
# 6.2, and ssl_reject_handshake needs nginx 1.19.4.
OUTDATED = ("ubuntu", "22.04")
# The settings whose ports several sites in one nginx can share.
SHARED_PORTS = {"http_port", "https_port"}
REDIS_PORTS = {"redis_port", "redis_tls_port"}
REDIS_COMMANDS = {"redis-server", "valkey-server"}
# The disk space that a release needs, as a multiple of the JAR's size. The space holds the uploaded
# JAR, its unpacked layers, and either a copy of the layers or the JVM's class data sharing archive.
RELEASE_FACTOR = 3
RELEASE_FREE_MB = 150
PortErrors = Iterator[tuple[int, str]]


def preflight_errors(
    cluster: Cluster, member: Member, facts: HostFacts, artifact: Artifact | None
) -> list[str]:
    """Return all reasons why a host can't take its roles, each with a way to fix it.

    A message must never advise stopping or changing software that already runs on the host.
    `artifact` is the JAR to upload to an app server, or None if no upload is needed.
    """
    # On an unsupported system, or without root, the host's other facts are unreliable.
    if reason := wrong_system(facts) or not_root(facts):
        return [reason]
    release_mb = 0
    if member in cluster.app and artifact is not None:
        release_mb = RELEASE_FACTOR * artifact.size // 2**20 + RELEASE_FREE_MB
    errors = (
        address_error(member, facts) if needs_own_address(cluster, member, facts) else None,
        too_few_sessions(facts),
        _outdated_package(cluster, member, facts),
        *ownership_errors(cluster, member, facts),
        *_taken_ports(cluster, member, facts).values(),
        *(_lb_errors(cluster, member, facts) if member in cluster.lb else ()),
        *redis_errors(cluster.redis_group, member, facts),
        disk_error(facts, has_undeployed_role(cluster, member, facts), release_mb),
    )
    return list(dict.fromkeys(filter(None, errors)))


def ownership_errors(cluster: Cluster, member: Member, facts: HostFacts) -> Iterator[str]:
    """Yield errors if the deploy would overwrite anything that the kit didn't create."""
    paths, entries = cluster.settings.paths, facts.entries
    foreign = [
        *(foreign_to_app(paths, facts) if member in cluster.app else ()),
        *(foreign_to_lb(paths, entries) if member in cluster.lb else ()),
    ]
    if foreign:
        is_deployed = is_app_server(paths, entries) or is_load_balancer(paths, entries)
        repair = (
            " If a listed file was created by the kit and has been damaged since, delete it. "
            "Don't delete the other files."
            if is_deployed
            else ""
        )
        yield (
            f"the app {paths.app_name} would take over what the kit has not made: "
            f"{', '.join(dict.fromkeys(foreign))}. To deploy next to it, choose another app_name."
            f"{repair}"
        )
    if member in cluster.lb and (error := added_tls_error(cluster.settings, facts)):
        yield error


def _lb_errors(cluster: Cluster, member: Member, facts: HostFacts) -> Iterator[str | None]:
    yield from nginx_clashes(cluster.settings, facts)
    custom_site = cluster.settings.own_site
    for listener in facts.listeners:
        # Check the ports in the operator's custom nginx file (the setting nginx_site), because
        # `nginx -t` doesn't detect that another process listens on a port.
        if (
            custom_site
            and listener.unit != "nginx.service"
            and listener.port in {e.port for e in custom_site.listens}
        ):
            yield _port_in_use(listener, "http_port", f"choose another one in {custom_site.path}")
    yield certificates.lb_error(cluster.settings, facts)
    yield virtual_address_error(cluster.settings.virtual_ip, member, facts)


def needs_own_address(cluster: Cluster, member: Member, facts: HostFacts) -> bool:
    """Return whether the host's `address` must be on one of its network interfaces.

    The result is False only for a load balancer that is already deployed and has no other role.
    nginx doesn't bind to `address`, so that host may keep a NAT address.
    """
    return any(role != "lb" or facts.lb_installed is None for role in cluster.roles(member))


def _outdated_package(cluster: Cluster, member: Member, facts: HostFacts) -> str | None:
    if (facts.system, facts.system_version) != OUTDATED:
        return None
    if cluster.redis_group.deploys(member):
        problem = "Redis is too old (its ACLs can't restrict channels)"
    elif member in cluster.lb and cluster.settings.uses_tls and not cluster.settings.nginx_site:
        problem = "nginx is too old for tls (it can't reject handshakes for other names)"
    else:
        return None
    return (
        f"its {problem}: it runs {' '.join(OUTDATED)}, expected Debian 12 or 13, or Ubuntu 24.04 "
        "or later."
    )


def _needed_ports(cluster: Cluster, member: Member) -> dict[int, str]:
    """Return the ports that a host requires, each mapped to the name of its setting."""
    ports = {port: setting for setting, port in cluster.ports(member).items()}
    if cluster.settings.restarts == "auto":
        # Only blue-green restarts need second_port. If that port is in use, restarts = "auto" falls
        # back to restarting the app in place.
        ports.pop(cluster.settings.second_port, None)
    return ports


def _taken_ports(cluster: Cluster, member: Member, facts: HostFacts) -> dict[int, str]:
    """Return one error per port that is already taken.

    If the port belongs to another app that the kit has deployed, the error names that app instead
    of a process.
    """
    in_use = _ports_in_use(cluster, member, facts)
    return dict(in_use) | dict(_ports_of_other_apps(cluster, member, facts))


def _ports_of_other_apps(cluster: Cluster, member: Member, facts: HostFacts) -> PortErrors:
    setting_by_port = _needed_ports(cluster, member)
    app_sites = [
        site for site in facts.nginx_sites if site.file == cluster.settings.paths.site_link
    ]
    for neighbour in facts.neighbours:
        setting = setting_by_port.get(neighbour.port)
        can_share = {setting, neighbour.setting} <= SHARED_PORTS
        # Two sites can share an HTTP or HTTPS port, but only one can be nginx's default server for
        # it. So this site needs server_names, unless it is already the default server.
        is_default_server = any(neighbour.port in site.default_at for site in app_sites)
        if setting and not (can_share and (cluster.settings.server_names or is_default_server)):
            error = (
                f"{setting} is {neighbour.port}, and so is {neighbour.setting} of "
                f"{neighbour.app} on this host: choose another port"
                f"{', or set server_names for both apps' if can_share else ''}."
            )
            yield neighbour.port, error


def _ports_in_use(cluster: Cluster, member: Member, facts: HostFacts) -> PortErrors:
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
    setting_by_port = _needed_ports(cluster, member)
    is_foreign = has_foreign_unit(paths, facts.entries)
    if (custom_site := cluster.settings.own_site) and member in cluster.lb:
        # `_lb_errors` checks the ports in nginx_site, with a message that names that file.
        for listen in custom_site.listens:
            setting_by_port.pop(listen.port, None)
    for listener in facts.listeners:
        setting = setting_by_port.get(listener.port)
        unit = paths.unit if listener.unit in paths.app_units else listener.unit
        if setting and (unit != units[setting] or (is_foreign and listener.unit == paths.unit)):
            yield listener.port, _port_in_use(listener, setting, f"choose another {setting}")


def _port_in_use(listener: Listener, setting: str, advice: str) -> str:
    """Return the error message for a port that another process listens on.

    The process may be the site's existing Redis or container. In that case, the message explains
    how to keep the Redis or migrate from the container, before suggesting another port.
    """
    holder = CONTAINER if listener.is_container else f"{listener.command} ({listener.unit})"
    problem = f"port {listener.port} is in use by {holder}"
    if setting in REDIS_PORTS and (listener.is_container or listener.command in REDIS_COMMANDS):
        return f"{problem}. If that is the app's Redis, {AS_EXTERNAL}. Otherwise {advice}."
    if setting in SHARED_PORTS and listener.is_container:
        return (
            f"{problem}. If that container serves this site, deploy on another port first, and "
            "switch to this port afterwards: "
            f"`session-cluster docs moving-in from-docker-compose`. Otherwise {advice}."
        )
    return f"{problem}: {advice}."


def has_undeployed_role(cluster: Cluster, member: Member, facts: HostFacts) -> bool:
    """Return whether a host has a role that was never deployed there."""
    deployed = {"lb": facts.lb_installed, "app": facts.healthy, "redis": facts.redis}
    return any(deployed[role] is None for role in cluster.roles(member))
