"""Settings of every host's system."""

from roles.engine.durations import Seconds
from roles.engine.setting_types import RoleSettings, setting
from roles.system.paths import SystemPaths


class SystemSettings(RoleSettings):
    """How long a deploy waits for another process to release the locks of apt and dpkg."""

    apt_lock_timeout: Seconds = setting(example="10min")

    @property
    def paths(self) -> SystemPaths:
        return SystemPaths(self.app_name)
