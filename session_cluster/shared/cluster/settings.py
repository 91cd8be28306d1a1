"""Combines the settings of all roles, commands and features into one model, `Settings`.

The settings are validated before any host is changed. Their defaults and explanations are in
group_data/.
"""

from collections.abc import Iterable, Mapping
from typing import Annotated

from pydantic import BeforeValidator, StringConstraints

from roles.app.settings import AppSettings
from roles.engine.durations import SecondsOrZero
from roles.engine.local_paths import LocalFolder
from roles.engine.setting_types import setting
from roles.engine.spelling import comma_separated
from roles.lb.settings import LbSettings
from roles.redis.settings import RedisSettings
from roles.system.settings import SystemSettings
from session_cluster.features.adoption.settings import AdoptionSettings
from session_cluster.features.baseline.declarations import BaselineSettings
from session_cluster.features.certificates.settings import CertificateSettings
from session_cluster.features.firewall.settings import FirewallSettings
from session_cluster.features.monitoring.declarations import MonitoringSettings
from session_cluster.features.rehearsal.settings import RehearsalSettings
from session_cluster.shared.cluster.journey import JourneyStep
from session_cluster.shared.cluster.paths import Paths
from session_cluster.shared.cluster.workflow_settings import (
    BackupSettings,
    CheckSettings,
    PatchSettings,
    RolloutSettings,
)

Names = Annotated[
    str, StringConstraints(pattern=r"^([^\s,]+(,[^\s,]+)*)?$"), BeforeValidator(comma_separated)
]


class Settings(
    BaselineSettings,
    CertificateSettings,
    FirewallSettings,
    MonitoringSettings,
    RehearsalSettings,
    AdoptionSettings,
    AppSettings,
    RolloutSettings,
    LbSettings,
    RedisSettings,
    SystemSettings,
    CheckSettings,
    BackupSettings,
    PatchSettings,
):
    """The settings of a cluster."""

    minimum_version: Annotated[str, StringConstraints(pattern=r"^([0-9]+(\.[0-9]+)*)?$")] = setting(
        example="0.3", accepts='a version of the kit, such as "0.2", or ""'
    )
    lock_wait: SecondsOrZero = setting(example="15min")
    without: Names = setting(
        example="app3,lb2", accepts="host names separated by commas, such as app3,lb2"
    )
    allow_empty: Names = setting(
        example="MAIL_PASSWORD",
        accepts="names of variables, properties or app_files, separated by commas",
    )
    replace_site: bool = setting(example=True)
    accept_differences: Names = setting(
        example="3fa2c1,9b07de", accepts="the IDs that a run has printed, separated by commas"
    )
    report_folder: LocalFolder = setting(example="")
    staging: bool = setting(example=True)
    drill_confirm: str = setting(example="shop")

    @property
    def paths(self) -> Paths:
        return Paths(self.app_name)

    @property
    def local_secrets(self) -> Mapping[str, str]:
        return {**self.env_file_variables, **super().local_secrets}

    @property
    def public_journey(self) -> list[JourneyStep]:
        """The journey, with the URL paths that visitors use.

        These paths can differ from the paths that the app receives. The operator's nginx
        configuration (the nginx_site setting) may publish the app under a different prefix.
        """
        return self.with_public_paths(self.journey)

    def with_public_paths(self, steps: Iterable[JourneyStep]) -> list[JourneyStep]:
        return [step.model_copy(update={"path": self.public_path(step.path)}) for step in steps]

    @property
    def accepted_differences(self) -> list[str]:
        return self.accept_differences.split(",") if self.accept_differences else []

    @property
    def left_behind(self) -> list[str]:
        """The names of the hosts to skip, from the `without` setting."""
        return self.without.split(",") if self.without else []
