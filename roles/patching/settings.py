"""Settings of `patch`."""

from datetime import UTC, datetime
from typing import Annotated, Literal

from pydantic import StringConstraints

from roles.configuration.setting_types import Seconds, SubjectSettings

TIME = "([01][0-9]|2[0-3]):[0-5][0-9]"


class PatchSettings(SubjectSettings):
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
