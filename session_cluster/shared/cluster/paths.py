"""All paths on the hosts, assembled from the roles."""

from roles.app import ownership as app
from roles.app.paths import AppPaths
from roles.baseline.paths import BaselinePaths
from roles.engine.paths import AppPath
from roles.firewall.paths import FirewallPaths
from roles.lb import ownership as lb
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

    # The systemd service that guards an adoption, in which the kit takes over a hand-made site. If
    # the deploy dies in the middle of the adoption, this service restores the hand-made site.
    guard_unit = AppPath("session-cluster-{app}-adoption.service")
    guard_unit_file = AppPath("/etc/systemd/system/session-cluster-{app}-adoption.service")

    @property
    def named_files(self) -> str:
        """The space-separated paths of the kit's files that are named after the app.

        A host may already have an unrelated file with the same name. The script entries.sh reports
        what exists at these paths, so that the kit can detect such a collision.
        """
        return " ".join([self.lock_guard, *app.named_files(self), *lb.named_files(self)])

    @property
    def named_folders(self) -> str:
        return " ".join([*app.named_folders(self), *lb.named_folders(self)])
