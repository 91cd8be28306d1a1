"""Installs the timer that writes metrics for node_exporter's textfile collector."""

from roles.engine.installed_files import checksum, encoded
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, script_step, step
from roles.engine.steps.run import RoleRun
from roles.engine.templates import render
from roles.monitoring.facts import MonitoringFacts
from roles.monitoring.paths import MonitoringPaths
from roles.monitoring.settings import MonitoringSettings


def metrics_files(settings: MonitoringSettings, script: str) -> dict[str, str]:
    """Return the metrics script and its units by path; nothing if `metrics_folder` is empty."""
    paths = MonitoringPaths(settings.app_name)
    if not settings.metrics_folder:
        return {}
    return {
        paths.metrics_script: script,
        paths.metrics_service_file: render("metrics/systemd/system/service.j2", **paths.variables),
        paths.metrics_timer_file: render("metrics/systemd/system/timer.j2", **paths.variables),
    }


@step("Install or remove the timer that writes metrics")
def apply(
    run: RoleRun[MonitoringSettings, MonitoringFacts], member: Member, script: str
) -> Commands:
    """Install a timer that runs `script`, or remove the timer if `metrics_folder` is empty."""
    texts = metrics_files(run.settings, script)
    # scripts/parts/metrics.sh computes the checksum of the installed files, and must use the same
    # method as the next line. With different methods, every deploy would reinstall the files.
    wanted = checksum(*texts.values()) if texts else None
    if run.facts(member).metrics != wanted:
        yield script_step(run, "metrics_timer", {"texts": encoded(texts)})
