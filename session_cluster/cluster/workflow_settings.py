"""Settings of the rollout, the rehearsal, `check`, backups and `patch`."""

from datetime import UTC, datetime
from typing import Annotated, Literal

from pydantic import Field, StringConstraints

from roles.app.actuator import ReadinessPath
from roles.engine.setting_types import RoleSettings, Seconds, Servers, ShellCommand, TextLine
from roles.site import SessionTimeout, SiteSettings, seconds_of
from session_cluster.cluster.journey import Journey

Sessions = Annotated[int, Field(ge=0, le=2000)]
Share = Annotated[str, StringConstraints(pattern=r"^([1-9]?[0-9]|100)%$")]
TIME = "([01][0-9]|2[0-3]):[0-5][0-9]"


class RolloutSettings(SiteSettings):
    """The release, the size of a batch, the health checks, and the operator's hooks."""

    release: Annotated[str, StringConstraints(pattern=r"^[A-Za-z0-9._-]*$")]
    keep_releases: Annotated[int, Field(ge=2, le=100)]
    rollback_on_failure: Literal["fleet", "host"]
    allow_downtime: bool
    allow_session_loss: bool
    linger: SessionTimeout | None
    restarts: Literal["auto", "in_place", "side_by_side"]
    migrations: Literal["auto", "compatible", "breaking"]
    rolling_batch: Servers
    rolling_keep: Servers
    journey: Journey
    smoke_timeout: Seconds
    session_gate_timeout: Seconds
    watch_seconds: Annotated[int, Field(ge=0, le=3600)]
    before_roll: ShellCommand
    after_deploy: ShellCommand
    hook_timeout: Seconds

    @property
    def linger_seconds(self) -> int:
        """Return for how long a previous release keeps the visitors who have a session there."""
        return seconds_of(self.linger or self.session_timeout)


class RehearsalSettings(RoleSettings):
    """The size of the sample, the page to request, and how many sessions may be unreadable."""

    rehearsal_sessions: Sessions
    rehearsal_tolerance: Sessions | Share
    rehearsal_path: ReadinessPath

    def tolerated_sessions(self, tested: int) -> int:
        """Return how many of the tested sessions may be unreadable; a share is rounded down."""
        if isinstance(self.rehearsal_tolerance, int):
            return self.rehearsal_tolerance
        return tested * int(self.rehearsal_tolerance.removesuffix("%")) // 100


class CheckSettings(RoleSettings):
    """The scratch database."""

    scratch_database_url: TextLine
    scratch_database_user: TextLine
    scratch_database_password_from: Annotated[
        str, StringConstraints(pattern=r"^([A-Z_][A-Z0-9_]*)?$")
    ]


class BackupSettings(RoleSettings):
    """The place, encryption, number and age of backups, and the one to restore."""

    backup_folder: str
    backup_public_key: str
    keep_backups: Annotated[int, Field(ge=0, le=1000)]
    backup_max_hours: Annotated[int, Field(ge=0, le=10_000)]
    backup: str
    backup_private_key: str


class PatchSettings(RoleSettings):
    """The updates to install, and the time for it."""

    patch_updates: Literal["all", "security"]
    patch_window: Annotated[str, StringConstraints(pattern=rf"^({TIME}-{TIME})?$")]
    reboot_timeout: Seconds

    def window_error(self, now: datetime) -> str | None:
        """Report that a moment is outside patch_window, which may include midnight."""
        opens, _, closes = self.patch_window.partition("-")
        time = f"{now.astimezone(UTC):%H:%M}"
        is_open = opens <= time < closes if opens < closes else not closes <= time < opens
        return None if is_open else f"It is {time} UTC, outside patch_window {self.patch_window}."
