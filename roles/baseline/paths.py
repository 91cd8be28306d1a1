"""Paths of the baseline: the configuration files that harden sshd and the kernel."""

from roles.engine.paths import AppPath, EnginePaths


class BaselinePaths(EnginePaths):
    """All apps on a host share these files, except `baseline_mark`.

    Each app that uses the baseline has its own `baseline_mark`, an empty marker file.
    """

    baseline_mark = AppPath("/var/lib/session-cluster/{app}/baseline")
    sshd_baseline = "/etc/ssh/sshd_config.d/10-session-cluster.conf"
    kernel_baseline = "/etc/sysctl.d/60-session-cluster-baseline.conf"
    # The values that the kernel settings had before the hardening, so that they can be restored.
    kernel_before = "/var/lib/session-cluster/kernel-before-baseline.conf"
    # A tmpfiles.d rule that removes sshd's hardening if the host reboots before the kit has
    # confirmed that SSH still works.
    baseline_trial_file = "/etc/tmpfiles.d/session-cluster-baseline.conf"
