"""Settings of the metrics."""

from typing import Annotated

from pydantic import StringConstraints

from roles.engine.setting_types import RoleSettings, setting


class MonitoringSettings(RoleSettings):
    """Where the kit writes its metrics for node_exporter's textfile collector."""

    metrics_folder: Annotated[str, StringConstraints(pattern=r"^(/[A-Za-z0-9._-]+)*/?$")] = setting(
        example="/var/lib/prometheus/node-exporter",
        accepts='an absolute path without spaces, or ""',
    )
