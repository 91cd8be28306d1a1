"""Installs the timer that writes metrics for node_exporter's textfile collector."""

import re

from roles.engine.agent import variables_of
from roles.engine.declared_script import Script
from roles.engine.installed_files import checksum, encoded
from roles.engine.member import Member
from roles.engine.scripts import script_text
from roles.engine.steps.changes import Commands, script_step, step
from roles.engine.templates import render
from session_cluster.commands.backups.stored import hosts_to_back_up
from session_cluster.features.monitoring.declarations import MonitoringPaths, MonitoringSettings
from session_cluster.shared.cluster.cluster import GROUPS
from session_cluster.shared.cluster.facts import expected_of
from session_cluster.shared.run.gathering import FACTS_SCRIPT, fact_variables
from session_cluster.shared.run.run import Run

WRITE_METRICS_SCRIPT = Script(
    "session_cluster/features/monitoring/scripts/write_metrics.sh",
    inputs=(
        f"{FACTS_SCRIPT.inputs} roles needed_roles site backup_hours metrics_file own_address tls"
    ),
)
METRICS_TIMER_SCRIPT = Script(
    "session_cluster/features/monitoring/scripts/metrics_timer.sh", inputs="texts"
)


def inventory_name(run: Run) -> str:
    """Return the inventory's name.

    pyinfra puts all hosts into a group that has the name of the inventory file.
    """
    shared = set.intersection(*(set(each.groups) for each in run.inventory)) - {"all", *GROUPS}
    return re.sub(r"[^\w.-]", "_", "+".join(sorted(shared)))


def metrics_script(run: Run, member: Member) -> str:
    """Return the script that writes a host's Prometheus metrics, or "" if metrics are disabled."""
    cluster, settings, paths = run.cluster, run.settings, run.paths
    if not (folder := settings.metrics_folder):
        return ""
    variables = {
        **paths.variables,
        **fact_variables(cluster, member, checks_health=True),
        "roles": " ".join(cluster.roles(member)),
        "needed_roles": " ".join({role: 0 for m in run.members for role in cluster.roles(m)}),
        "site": inventory_name(run),
        "backup_hours": str(settings.backup_max_hours)
        if member in hosts_to_back_up(cluster)
        else "",
        "metrics_file": f"{folder}/{paths.metrics_unit}.prom",
        **variables_of(expected_of(cluster, member)),
    }
    return script_text(WRITE_METRICS_SCRIPT, variables)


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
def apply(run: Run, member: Member) -> Commands:
    texts = metrics_files(run.settings, metrics_script(run, member))
    # scripts/parts/facts.sh computes the checksum of the installed files, and must use the same
    # method as the next line. With different methods, every deploy would reinstall the files.
    wanted = checksum(*texts.values()) if texts else None
    if run.facts(member).metrics != wanted:
        yield script_step(run, METRICS_TIMER_SCRIPT, {"texts": encoded(texts)})
