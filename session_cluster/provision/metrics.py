"""The script that turns a host's facts into metrics."""

from roles.engine.member import Member
from roles.engine.scripts import script_file, script_text
from session_cluster.backups.plan import backed_up
from session_cluster.cluster.cluster import Cluster
from session_cluster.run.gathering import fact_variables


def metrics_script(cluster: Cluster, member: Member) -> str:
    """Return a host's script; "" if there are no metrics."""
    settings, paths = cluster.settings, cluster.settings.paths
    if not settings.metrics_folder:
        return ""
    variables = {
        **paths.variables,
        **fact_variables(cluster, member, desired_release=""),
        "roles": " ".join(cluster.roles(member)),
        "replicas": str(len(cluster.every_redis) - 1),
        "backup_hours": str(settings.backup_max_hours) if member in backed_up(cluster) else "",
        "metrics_file": f"{settings.metrics_folder}/{paths.metrics_unit}.prom",
        "conversion": script_file("metrics.awk").read_text(encoding="utf-8"),
    }
    return script_text("write_metrics", variables)
