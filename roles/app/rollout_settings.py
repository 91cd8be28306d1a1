"""Settings of releases and rolling restarts."""

from typing import Annotated, Literal

from pydantic import Field, StringConstraints

from roles.app.settings import AppSettings
from roles.configuration.setting_types import (
    Label,
    Seconds,
    Servers,
    ShellCommand,
)


class RolloutSettings(AppSettings):
    """The release, the size of a batch, the time limits of each step, and the operator's hooks."""

    release: Annotated[str, StringConstraints(pattern=r"^[A-Za-z0-9._-]*$")]
    release_label: Label
    keep_releases: Annotated[int, Field(ge=2, le=100)]
    rollback_on_failure: Literal["fleet", "host"]
    allow_downtime: bool
    restarts: Literal["auto", "in_place", "side_by_side"]
    rolling_batch: Servers
    rolling_keep: Servers
    drain_timeout: Seconds
    start_timeout: Seconds
    readiness_timeout: Seconds
    smoke_timeout: Seconds
    session_gate_timeout: Seconds
    before_roll: ShellCommand
    after_deploy: ShellCommand
    hook_timeout: Seconds
