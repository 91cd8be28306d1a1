"""Reads a host's facts for all roles in one round trip."""

from collections.abc import Mapping
from itertools import chain

from roles.agent.machine.network import QUICK_SECONDS
from roles.agent.slots.names import second_port_of
from roles.agent.slots.readiness import PROBE_SECONDS
from roles.app import steps as app
from roles.app.java import DEVICE_LIBRARIES, FONT_LIBRARIES, OPENJDK, VERSIONS
from roles.engine.declared_script import Script
from roles.engine.errors import UnreachableError, UnreadableError
from roles.engine.member import Member
from roles.engine.pyinfra_internals import is_disconnected
from roles.engine.replies import last_messages
from roles.engine.ssh.connecting import ADVICE
from roles.engine.ssh.session_limit import respect_session_limit
from roles.engine.ssh.sudo import SUDO_ADVICE
from roles.engine.steps.run import Hosts
from roles.lb import steps as nginx
from roles.lb.files import lb_paths
from roles.lb.includes import included_patterns
from roles.redis import steps as redis
from roles.system import steps as system
from session_cluster.features.adoption.old_apps import old_ports
from session_cluster.features.certificates import facts as certificates
from session_cluster.features.firewall import facts as firewall
from session_cluster.features.firewall.port_filter import private_targets
from session_cluster.features.virtual_ip import facts as virtual_ip
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import HostFacts, parse_facts
from session_cluster.shared.cluster.paths import Paths

FACTS_TIMEOUT = 60
# A shell command that opens an IPv6 UDP socket and prints any error. The command sends no packet.
# It uses bash, which is on every Debian and Ubuntu host and starts faster than Python.
TRY_IPV6_SOCKET = "LC_ALL=C bash --norc -c ': </dev/udp/::1/9' 2>&1"
# A shell command that fails if the host can't create IPv6 sockets, as on a kernel without IPv6.
# Only an error from socket() counts. An error from connect() means that the socket was created.
OPENS_IPV6_SOCKET = f"! {TRY_IPV6_SOCKET} | grep -q ': socket: '"
# Path templates for finding other apps' files. facts.sh replaces ANOTHER with an app's name.
ANOTHER = Paths("ANOTHER")
# The Actuator metric that counts the sessions in a server's memory. It is available only if the app
# exposes its metrics.
SESSIONS_METRIC = "/metrics/tomcat.sessions.active.current"
# The folders that the app's systemd unit hides (ProtectHome) or replaces with private folders.
HIDDEN_FOLDERS = ("/home", "/root", "/run/user", "/tmp", "/var/tmp")
# The folders whose file systems need free space for a deploy.
GROWING_FOLDERS = ("/opt", "/var", "/etc")
FACTS_SCRIPT = Script(
    "session_cluster/shared/run/scripts/facts.sh",
    inputs=(
        "health_of site_host has_tls health_page removed_pages visitor_port has_proxy_protocol "
        "replicas test_session_ids answer_seconds opens_ipv6_socket folders packages ports "
        "another_environment_file another_site_link readiness actuator url_address "
        "sessions_metric desired_release java_package java_command hidden_folders "
        "session_namespace plain_external_redis lb_files own_includes certificate "
        "certificate_key shown_at shown_name virtual_ip keepalived_files firewall "
        "private_targets old_ports"
    ),
)


def gather_facts(hosts: Hosts, member: Member, variables: Mapping[str, str]) -> HostFacts:
    """Read a host's facts.

    Raises UnreadableError if facts.sh fails, for example for lack of sudo rights. Raises
    UnreachableError if there is no connection.
    """
    host = hosts.host(member)
    if ADVICE in host.connector_data:
        raise UnreachableError(host.connector_data[ADVICE])
    result = hosts.ask(member, FACTS_SCRIPT, variables, FACTS_TIMEOUT)
    if not result.succeeded:
        advice = "" if is_disconnected(host) else f" {SUDO_ADVICE}"
        raise UnreadableError(f"{host.name} could not be read: {last_messages(result)}.{advice}")
    facts = parse_facts(result.lines)
    respect_session_limit(host, facts.max_sessions)
    return facts


def fact_variables(
    cluster: Cluster, member: Member, desired_release: str = "", checks_health: bool = False
) -> dict[str, str]:
    """Return the variables for facts.sh.

    With `checks_health`, facts.sh also sends health check requests to the host's services. Commands
    that change hosts, such as a deploy, gather their facts without these requests.
    """
    settings = cluster.settings
    pages = (s.path for s in settings.journey if s.method == "GET" and "{" not in s.path)
    return {
        "health_of": " ".join(cluster.roles(member)) if checks_health else "",
        "site_host": settings.site_host or member.url_address,
        "has_tls": "yes" if settings.uses_tls else "",
        "health_page": settings.public_path(next(pages, f"{settings.actuator.site}/")),
        "removed_pages": "\n".join(settings.removed_pages),
        "visitor_port": str(settings.visitor_port),
        "has_proxy_protocol": "yes" if settings.proxy_protocol else "",
        "replicas": str(max(0, len(cluster.every_redis) - 1)),
        "test_session_ids": "",
        # A plan must not take a busy JVM for an absent one.
        "answer_seconds": str(QUICK_SECONDS if checks_health else PROBE_SECONDS),
        **_system_variables(cluster),
        **_app_variables(cluster, member, desired_release),
        **_lb_variables(cluster, member),
        **certificates.fact_variables(settings, member in cluster.lb),
        **virtual_ip.fact_variables(settings.virtual_ip if member in cluster.lb else ""),
        "firewall": settings.firewall,
        "private_targets": " ".join(each.address for each in private_targets(cluster, member)),
        "old_ports": " ".join(map(str, old_ports(cluster, member))),
    }


def known_packages(cluster: Cluster) -> list[str]:
    """Return all packages that a host may need, and their alternatives, for facts.sh to query."""
    return [
        *(system.PACKAGES + system.TIME_PACKAGES + nginx.PACKAGES + redis.TLS_PACKAGES),
        *(certificates.PACKAGES["acme"] + virtual_ip.PACKAGES + firewall.PACKAGES),
        *(app.PACKAGES + app.ACL_PACKAGES + redis.CLIENT_PACKAGES),
        *(redis.SERVER_PACKAGE, redis.SENTINEL_PACKAGE, cluster.settings.java_package),
        *FONT_LIBRARIES,
        *(name + suffix for name in DEVICE_LIBRARIES for suffix in ("", "t64")),
        *(OPENJDK.format(version) for version in sorted({*chain(*VERSIONS.values())})),
    ]


def _system_variables(cluster: Cluster) -> dict[str, str]:
    settings = cluster.settings
    # The ports for which facts.sh reports the listening process. The list is the same for every
    # host, whatever the host's roles are.
    ports = {settings.http_port, settings.https_port, settings.app_port, settings.actuator.port}
    ports |= {
        settings.second_port,
        second_port_of(settings.actuator.port),
        settings.redis_port,
        settings.redis_tls_port,
        settings.sentinel_port,
        *(each.port for each in (settings.own_site.listens if settings.own_site else ())),
    }
    return {
        "opens_ipv6_socket": OPENS_IPV6_SOCKET,
        "folders": " ".join(GROWING_FOLDERS),
        "packages": " ".join(known_packages(cluster)),
        "ports": " ".join(map(str, sorted(ports))),
        "another_environment_file": ANOTHER.environment_file,
        "another_site_link": ANOTHER.site_link,
    }


def _app_variables(cluster: Cluster, member: Member, desired_release: str) -> dict[str, str]:
    settings, has_app = cluster.settings, member in cluster.app
    has_plain_external_redis = cluster.uses_external_redis(member) and not settings.redis_tls
    return {
        **settings.actuator.urls,
        "url_address": member.url_address,
        "sessions_metric": SESSIONS_METRIC,
        "desired_release": desired_release,
        "java_package": settings.java_package if has_app else "",
        "java_command": settings.java_command if has_app else "",
        "hidden_folders": " ".join(HIDDEN_FOLDERS),
        "session_namespace": settings.session_namespace,
        "plain_external_redis": settings.redis_address if has_plain_external_redis else "",
    }


def _lb_variables(cluster: Cluster, member: Member) -> dict[str, str]:
    settings, is_lb = cluster.settings, member in cluster.lb
    own = settings.own_site
    return {
        "lb_files": " ".join(lb_paths(settings)),
        "own_includes": "\n".join(included_patterns(own.tree)) if own and is_lb else "",
    }
