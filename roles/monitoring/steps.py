"""Installs the timer that writes metrics for node_exporter's textfile collector."""

from hashlib import sha256

from pyinfra.api.command import FunctionCommand

from roles.backups.plan import backed_up
from roles.engine.changes import Commands, run_step, step
from roles.engine.member import Member
from roles.engine.scripts import script_file, script_text
from roles.redis.tls.files import encoded
from roles.run.run import Run
from roles.run.surveying import survey_variables
from roles.templates import render


def metrics_files(run: Run, member: Member) -> dict[str, str]:
    """Return a host's files by path; none if there are no metrics."""
    cluster, settings, paths = run.cluster, run.cluster.settings, run.paths
    if not settings.metrics_folder:
        return {}
    variables = {
        **paths.variables,
        **survey_variables(run, member, asked_release=""),
        "roles": " ".join(cluster.roles(member)),
        "replicas": str(len(cluster.every_redis) - 1),
        "backup_hours": str(settings.backup_max_hours) if member in backed_up(cluster) else "",
        "metrics_file": f"{settings.metrics_folder}/{paths.metrics_unit}.prom",
        "conversion": script_file("metrics.awk").read_text(encoding="utf-8"),
    }
    return {
        paths.metrics_script: script_text("write_metrics", variables),
        paths.metrics_service_file: render("metrics/systemd/system/service.j2", **paths.variables),
        paths.metrics_timer_file: render("metrics/systemd/system/timer.j2", **paths.variables),
    }


@step("Install or remove the timer that writes metrics")
def apply(run: Run, member: Member) -> Commands:
    texts = metrics_files(run, member)
    # As hosts compute it (parts/metrics.sh).
    checksum = sha256("".join(texts.values()).encode()).hexdigest() if texts else None
    if run.readings.survey(member).metrics != checksum:
        yield FunctionCommand(run_step, (run, "metrics_timer", {"texts": encoded(texts)}), {})
