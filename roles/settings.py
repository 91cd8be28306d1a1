"""All settings, assembled from the subjects, and validated before any host is changed.

Defaults and explanations are in group_data/.
"""

from typing import Annotated

from pydantic import Field, StringConstraints

from roles.app.rollout_settings import RolloutSettings
from roles.backups.settings import BackupSettings
from roles.configuration.setting_types import Seconds
from roles.firewall.settings import FirewallSettings
from roles.lb.settings import LbSettings
from roles.patching.settings import PatchSettings
from roles.paths import Paths
from roles.redis.settings import RedisSettings
from roles.rehearsal.settings import RehearsalSettings


class Settings(
    RolloutSettings,
    LbSettings,
    RedisSettings,
    FirewallSettings,
    RehearsalSettings,
    BackupSettings,
    PatchSettings,
):
    """The settings of a cluster."""

    minimum_version: Annotated[str, StringConstraints(pattern=r"^([0-9]+(\.[0-9]+)*)?$")]
    baseline: bool
    apt_lock_timeout: Seconds
    lock_wait: Annotated[int, Field(ge=0, le=3600)]
    without: Annotated[str, StringConstraints(pattern=r"^([^\s,]+(,[^\s,]+)*)?$")]
    metrics_folder: Annotated[str, StringConstraints(pattern=r"^(/[A-Za-z0-9._-]+)*/?$")]
    report_folder: str
    staging: bool
    drill_confirm: str

    @property
    def paths(self) -> Paths:
        """The paths on the hosts."""
        return Paths(self.app_name)

    @property
    def left_behind(self) -> list[str]:
        """The names of the hosts that the run doesn't touch."""
        return self.without.split(",") if self.without else []
