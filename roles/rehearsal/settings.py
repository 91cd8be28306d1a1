"""Settings of the rehearsal with live sessions."""

from typing import Annotated

from pydantic import Field, StringConstraints

from roles.app.actuator import ReadinessPath
from roles.configuration.setting_types import SubjectSettings

Sessions = Annotated[int, Field(ge=0, le=2000)]
Share = Annotated[str, StringConstraints(pattern=r"^([1-9]?[0-9]|100)%$")]


class RehearsalSettings(SubjectSettings):
    """The size of the sample, the page to request, and how many sessions may be unreadable."""

    rehearsal_sessions: Sessions
    rehearsal_tolerance: Sessions | Share
    rehearsal_path: ReadinessPath

    def tolerated_sessions(self, tested: int) -> int:
        """Return how many of the tested sessions may be unreadable; a share is rounded down."""
        if isinstance(self.rehearsal_tolerance, int):
            return self.rehearsal_tolerance
        return tested * int(self.rehearsal_tolerance.removesuffix("%")) // 100
