"""All paths on the hosts, assembled from the subjects."""

from roles.app.paths import AppPaths
from roles.baseline.paths import BaselinePaths
from roles.certificates.paths import CertificatePaths
from roles.firewall.paths import FirewallPaths
from roles.hosts.paths import HostPaths
from roles.lb.paths import LbPaths
from roles.monitoring.paths import MonitoringPaths
from roles.redis.paths import RedisPaths
from roles.redis.sentinel.paths import SentinelPaths
from roles.redis.tls.paths import RedisTlsPaths
from roles.virtual_ip.paths import VirtualIpPaths


class Paths(
    AppPaths,
    HostPaths,
    LbPaths,
    CertificatePaths,
    RedisPaths,
    SentinelPaths,
    RedisTlsPaths,
    FirewallPaths,
    VirtualIpPaths,
    BaselinePaths,
    MonitoringPaths,
):
    """The paths of one app."""
