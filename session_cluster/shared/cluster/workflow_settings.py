"""The settings of the kit's workflows, such as the rollout, backups and patching.

The settings of the components on the hosts, such as nginx and Redis, are defined under roles/.
"""

from datetime import UTC, datetime
from typing import Annotated, Literal

from pydantic import AfterValidator, Field, StringConstraints

from roles.engine.durations import (
    Seconds,
    SecondsOrZero,
    duration_for_spring,
    duration_in,
)
from roles.engine.local_paths import LocalFile, LocalFolder
from roles.engine.setting_types import RoleSettings, ShellCommand, TextLine, setting
from roles.engine.shares import number_or_share
from roles.site import SiteSettings
from session_cluster.shared.cluster.journey import Journey

Servers = Annotated[int | str, number_or_share("servers", 1, 1000)]
TIME = "([01][0-9]|2[0-3]):[0-5][0-9]"


def _page(path: str) -> str:
    if not (path.startswith("/") and path.isprintable()) or "?" in path:
        raise ValueError('paths without a query, such as ["/old-shop/*"]')
    return path


class RolloutSettings(SiteSettings):
    """Settings of the rollout: the release, the batch size, the health checks and the hooks."""

    release: Annotated[str, StringConstraints(pattern=r"^[A-Za-z0-9._+-]*$")] = setting(
        example="original",
        accepts="the version or ID of an installed release, quoted if it looks like a number",
    )
    keep_releases: Annotated[int, Field(ge=2, le=100)] = setting(example=10)
    rollback_on_failure: Literal["fleet", "host"] = setting(example="host")
    allow_downtime: bool = setting(example=True)
    allow_session_loss: bool = setting(example=True)
    linger: Annotated[str, duration_for_spring("0s", "365d")] | None = setting(example="30m")
    handover: bool = setting(example=False)
    restarts: Literal["auto", "in_place", "side_by_side"] = setting(example="in_place")
    migrations: Literal["auto", "compatible", "breaking"] = setting(example="compatible")
    rolling_batch: Servers = setting(example="25%")
    rolling_keep: Servers = setting(example=2)
    journey: Journey = setting(
        example=[
            {"post": "/cart", "form": {"item": "{unique}"}},
            {"get": "/", "shows": "{unique}"},
        ],
        accepts='a list of steps, such as [{"get": "/"}]',
    )
    smoke_timeout: Seconds = setting(example=30)
    session_gate_timeout: Seconds = setting(example=30)
    watch_seconds: SecondsOrZero = setting(example="5min")
    removed_pages: list[Annotated[str, AfterValidator(_page)]] = setting(example=["/old-shop/*"])
    before_roll: ShellCommand = setting(
        example="./migrate.sh", accepts="a shell command for this machine, as one string"
    )
    after_deploy: ShellCommand = setting(
        example="./notify.sh", accepts="a shell command for this machine, as one string"
    )
    hook_timeout: Seconds = setting(example="20min")


class CheckSettings(RoleSettings):
    """Settings of the `check` command: the scratch database that the app uses during the check."""

    scratch_database_url: TextLine = setting(
        example="jdbc:postgresql://localhost/shop_scratch", accepts="a JDBC URL on one line"
    )
    scratch_database_user: TextLine = setting(example="shop", accepts="the name of a database user")
    scratch_database_password_from: Annotated[
        str, StringConstraints(pattern=r"^([A-Z_][A-Z0-9_]*)?$")
    ] = setting(example="SCRATCH_PASSWORD", accepts="the name of an environment variable")


class BackupSettings(RoleSettings):
    """Settings of the `backup` and `restore` commands."""

    backup_folder: LocalFolder = setting(example="~/backups/shop")
    backup_public_key: LocalFile = setting(example="~/.ssh/id_ed25519.pub")
    keep_backups: Annotated[int, Field(ge=0, le=1000)] = setting(example=14)
    backup_max_hours: Annotated[int, duration_in("h", "0h", "10000h")] = setting(example=0)
    backup: LocalFile = setting(example="backups/shop-20261217T020000Z.tar")
    backup_private_key: LocalFile = setting(example="~/.ssh/id_ed25519")


class PatchSettings(RoleSettings):
    """Settings of the `patch` command: which updates to install, and when."""

    patch_updates: Literal["all", "security"] = setting(example="security")
    patch_window: Annotated[str, StringConstraints(pattern=rf"^({TIME}-{TIME})?$")] = setting(
        example="22:00-04:30", accepts='two times in UTC, such as "22:00-04:30", or ""'
    )
    reboot_timeout: Seconds = setting(example="15min")

    def window_error(self, now: datetime) -> str | None:
        """Return an error message if `now` is outside patch_window, which may span midnight."""
        opens, _, closes = self.patch_window.partition("-")
        time = f"{now.astimezone(UTC):%H:%M}"
        is_open = opens <= time < closes if opens < closes else not closes <= time < opens
        return None if is_open else f"It is {time} UTC, outside patch_window {self.patch_window}."
