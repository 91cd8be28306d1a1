"""Settings for the operating system, which apply to all hosts."""

from roles.engine.durations import Seconds
from roles.engine.setting_types import RoleSettings, setting
from roles.system.paths import SystemPaths


class SystemSettings(RoleSettings):
    """`apt_lock_timeout` is how long a deploy waits while another process locks apt or dpkg."""

    apt_lock_timeout: Seconds = setting(example="10min")

    @property
    def paths(self) -> SystemPaths:
        return SystemPaths(self.app_name)
