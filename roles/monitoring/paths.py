"""Paths of the timer that writes metrics."""

from roles.engine.paths import AppPath, EnginePaths


class MonitoringPaths(EnginePaths):
    """The script that writes the metrics, and the systemd service and timer that run it."""

    metrics_unit = AppPath("session-cluster-{app}-metrics")
    metrics_script = AppPath("/var/lib/session-cluster/{app}/metrics.sh")
    metrics_service_file = AppPath("/etc/systemd/system/session-cluster-{app}-metrics.service")
    metrics_timer_file = AppPath("/etc/systemd/system/session-cluster-{app}-metrics.timer")
