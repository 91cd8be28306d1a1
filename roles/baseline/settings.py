"""Settings of the hardening."""

from roles.engine.setting_types import RoleSettings, setting


class BaselineSettings(RoleSettings):
    """Turns the hardening of sshd and the kernel on."""

    baseline: bool = setting(example=True)
