"""The packages that hosts need for their roles."""

from collections.abc import Collection, Iterable
from itertools import chain

from roles.app.java import DEVICE_LIBRARIES, FONT_LIBRARIES, OPENJDK, VERSIONS
from roles.engine.agent import PYTHON_PACKAGE
from roles.engine.member import Member
from roles.redis.paths import RedisPaths
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.features import declarations

# It is safe to install "nginx" on a host that has a variant such as nginx-full. The two packages
# are compatible, so the variant stays installed. curl is needed for health checks.
LB_PACKAGES = ("nginx", "curl", PYTHON_PACKAGE)
# openssl creates self-signed certificates for Redis.
CERTIFICATE_PACKAGES = ("openssl",)
# systemd-run --wait needs D-Bus.
APP_PACKAGES = ("curl", "dbus", PYTHON_PACKAGE)
# When the kit takes over a hand-made site, ACLs give the new app's user access to the old app's
# folders (the setting adopt_folders).
ACL_PACKAGES = ("acl",)
# App servers need redis-cli to query an external Redis, or to get the primary from Sentinel.
# redis-cli checks an external Redis's certificate against the system's CAs.
REDIS_CLIENT_PACKAGES = (RedisPaths.redis_tools, "ca-certificates")
BASE_PACKAGES = ("iproute2", "procps", "logrotate")
# The packages that can synchronize the clock. A host needs only one of them. The app servers'
# clocks must agree, because each server uses its own clock to decide when a session expires.
TIME_PACKAGES = ("systemd-timesyncd", "chrony", "ntpsec", "ntp", "openntpd")


def packages(
    cluster: Cluster,
    member: Member,
    installed: Collection[str],
    more: Iterable[str] = (),
    java: str = "",
) -> list[str]:
    """Return the missing packages for a host's roles and features, and those in `more`.

    `java`, if given, is the package to install instead of the java_package setting.
    """
    paths = cluster.settings.paths
    needed = [*BASE_PACKAGES, *more]
    needed += (name for each in declarations() for name in each.packages(cluster, member))
    if member in cluster.lb:
        needed += LB_PACKAGES
    if member in cluster.app:
        needed += [] if cluster.settings.java_command else [java or cluster.settings.java_package]
        needed += APP_PACKAGES
        needed += ACL_PACKAGES if cluster.settings.adopt_folders else ()
    if cluster.redis_group.deploys(member):
        needed.append(paths.redis_server)
        needed += [paths.sentinel_service] if cluster.redis_group.replicates else []
        needed += CERTIFICATE_PACKAGES if cluster.settings.own_redis_tls else ()
    if cluster.uses_external_redis(member) or (
        cluster.redis_group.replicates and member in cluster.app
    ):
        needed += REDIS_CLIENT_PACKAGES
    if not set(installed).intersection(TIME_PACKAGES):
        needed.append(TIME_PACKAGES[0])
    return [name for name in dict.fromkeys(needed) if name not in installed]


def known_packages(cluster: Cluster) -> list[str]:
    """Return all packages that a host may need, and their alternatives, for facts.sh to query."""
    settings = cluster.settings
    return [
        *(BASE_PACKAGES + TIME_PACKAGES + LB_PACKAGES + CERTIFICATE_PACKAGES),
        *(name for each in declarations() for name in each.known_packages),
        *(APP_PACKAGES + ACL_PACKAGES + REDIS_CLIENT_PACKAGES),
        *(settings.paths.redis_server, settings.paths.sentinel_service, settings.java_package),
        *FONT_LIBRARIES,
        *(name + suffix for name in DEVICE_LIBRARIES for suffix in ("", "t64")),
        *(OPENJDK.format(version) for version in sorted({*chain(*VERSIONS.values())})),
    ]
