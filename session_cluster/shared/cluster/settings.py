"""All settings, assembled from roles and workflows, and validated before any host is changed.

Defaults and explanations are in group_data/.
"""

from collections.abc import Mapping
from typing import Annotated

from pydantic import BeforeValidator, StringConstraints

from roles.app.settings import AppSettings
from roles.baseline.settings import BaselineSettings
from roles.engine.durations import SecondsOrZero
from roles.engine.local_paths import LocalFolder
from roles.engine.spelling import comma_separated
from roles.firewall.settings import FirewallSettings
from roles.lb.settings import LbSettings
from roles.monitoring.settings import MonitoringSettings
from roles.redis.settings import RedisSettings
from roles.system.settings import SystemSettings
from session_cluster.shared.cluster.journey import Step
from session_cluster.shared.cluster.paths import Paths
from session_cluster.shared.cluster.workflow_settings import (
    AdoptionSettings,
    BackupSettings,
    CheckSettings,
    PatchSettings,
    RehearsalSettings,
    RolloutSettings,
)

Names = Annotated[
    str, StringConstraints(pattern=r"^([^\s,]+(,[^\s,]+)*)?$"), BeforeValidator(comma_separated)
]


class Settings(
    AppSettings,
    RolloutSettings,
    LbSettings,
    RedisSettings,
    FirewallSettings,
    SystemSettings,
    BaselineSettings,
    MonitoringSettings,
    AdoptionSettings,
    RehearsalSettings,
    CheckSettings,
    BackupSettings,
    PatchSettings,
):
    """The settings of a cluster."""

    minimum_version: Annotated[str, StringConstraints(pattern=r"^([0-9]+(\.[0-9]+)*)?$")]
    lock_wait: SecondsOrZero
    without: Names
    allow_empty: Names
    replace_site: bool
    accept_differences: Names
    report_folder: LocalFolder
    staging: bool
    drill_confirm: str

    @property
    def paths(self) -> Paths:
        return Paths(self.app_name)

    @property
    def local_secrets(self) -> Mapping[str, str]:
        return {**self.env_file_variables, **super().local_secrets}

    @property
    def public_journey(self) -> list[Step]:
        """The journey with the paths that visitors use, which nginx_site may change for the app."""
        return [
            step.model_copy(update={"path": self.public_path(step.path)}) for step in self.journey
        ]

    @property
    def left_behind(self) -> list[str]:
        """The names of the hosts that the run doesn't touch."""
        return self.without.split(",") if self.without else []
