"""Paths of the hardening of sshd and the kernel."""

from roles.engine.paths import AppPath, EnginePaths


class BaselinePaths(EnginePaths):
    """The hardening files that all apps on a host share, and a marker file per app using them."""

    baseline_mark = AppPath("/var/lib/session-cluster/{app}/baseline")
    sshd_baseline = "/etc/ssh/sshd_config.d/10-session-cluster.conf"
    kernel_baseline = "/etc/sysctl.d/60-session-cluster-baseline.conf"
    # The values that the kernel settings had before the hardening, so that they can be restored.
    kernel_before = "/var/lib/session-cluster/kernel-before-baseline.conf"
    # A tmpfiles.d rule that removes sshd's hardening if the host reboots before the kit has
    # confirmed that SSH still works.
    baseline_trial_file = "/etc/tmpfiles.d/session-cluster-baseline.conf"
