"""All paths on the hosts, assembled from the roles."""

from roles.app.paths import AppPaths
from roles.baseline.paths import BaselinePaths
from roles.firewall.paths import FirewallPaths
from roles.lb.paths import LbPaths
from roles.monitoring.paths import MonitoringPaths
from roles.redis.paths import RedisPaths
from roles.system.paths import SystemPaths
from roles.virtual_ip.paths import VirtualIpPaths


class Paths(
    AppPaths,
    SystemPaths,
    LbPaths,
    RedisPaths,
    FirewallPaths,
    VirtualIpPaths,
    BaselinePaths,
    MonitoringPaths,
):
    """The paths of one app."""
