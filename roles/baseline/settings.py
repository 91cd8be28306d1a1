"""The setting for the baseline: the optional hardening of sshd and the kernel."""

from roles.engine.setting_types import RoleSettings, setting


class BaselineSettings(RoleSettings):
    """Turns the hardening of sshd and the kernel on."""

    baseline: bool = setting(example=True)
