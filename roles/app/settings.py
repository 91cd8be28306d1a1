"""Settings of the app and of its sessions."""

from os.path import expanduser
from pathlib import Path
from typing import Annotated, Any, Literal

from pydantic import AfterValidator, Field, StringConstraints

from roles.app.actuator import Actuator, ReadinessPath, find_actuator
from roles.app.spring import application_json
from roles.configuration.setting_types import (
    AppName,
    CookieName,
    EnvironmentName,
    Line,
    Percent,
    SubjectSettings,
    TextLine,
    UnprivilegedPort,
)
from roles.visits.journey import Journey

Profile = Literal["clustered", "sticky", "local"]
# Spring's profile if the operator names none.
DEFAULT_PROFILE = "prod"
UNIT_SECONDS = {"s": 1, "m": 60, "h": 3600, "d": 86400}
LONGEST_SESSION = 365 * UNIT_SECONDS["d"]


def seconds_of(timeout: str) -> int:
    return int(timeout[:-1]) * UNIT_SECONDS[timeout[-1]]


def _bounded(timeout: str) -> str:
    if seconds_of(timeout) > LONGEST_SESSION:
        raise ValueError("365d at most")
    return timeout


SessionTimeout = Annotated[
    str, StringConstraints(pattern=r"^[1-9][0-9]{0,8}[smhd]$"), AfterValidator(_bounded)
]


class SessionSettings(SubjectSettings):
    """The sessions' storage and time-out."""

    session_profile: Profile
    allow_session_loss: bool
    session_namespace: Annotated[str, StringConstraints(pattern=r"^[A-Za-z0-9:_-]+$")]
    session_timeout: SessionTimeout
    session_cookie: CookieName
    linger: SessionTimeout | None

    @property
    def linger_seconds(self) -> int:
        """Return for how long a previous release keeps the visitors who have a session there."""
        return seconds_of(self.linger or self.session_timeout)

    @property
    def session_timeout_seconds(self) -> int:
        """The lifetime of an idle session in seconds."""
        return seconds_of(self.session_timeout)


def port_beside(port: int) -> int:
    """Return the port that a second instance uses instead; actuator.sh calculates the same."""
    return port + 10_000 if port < 22_768 else port - 10_000


class AppSettings(SessionSettings):
    """The app, its Java and its configuration."""

    app_name: AppName
    app_jar: str
    app_port: UnprivilegedPort
    app_java_opts: Line
    app_heap_percent: Percent
    java_package: Annotated[str, StringConstraints(pattern=r"^[a-z0-9][a-z0-9+.-]+$")]
    java_command: Annotated[str, StringConstraints(pattern=r"^(/[A-Za-z0-9._+-]+)*$")]
    spring_profiles: Annotated[str, StringConstraints(pattern=r"^[A-Za-z0-9_,-]*$")] | None
    spring_properties: dict[Any, Any]
    app_environment: dict[EnvironmentName, TextLine]
    app_secrets: list[EnvironmentName]
    upload_limit_mb: Annotated[int, Field(ge=1, le=1024)]
    readiness_path: ReadinessPath
    readiness_port: UnprivilegedPort | None
    journey: Journey

    @property
    def active_profiles(self) -> str:
        """The value of SPRING_PROFILES_ACTIVE."""
        return DEFAULT_PROFILE if self.spring_profiles is None else self.spring_profiles

    @property
    def second_port(self) -> int:
        """The port of a release that starts next to the one at app_port."""
        return port_beside(self.app_port)

    @property
    def jar(self) -> Path:
        """The artifact on the control machine."""
        return Path(expanduser(self.app_jar))

    @property
    def actuator(self) -> Actuator:
        """The Actuator endpoints; raises RefusedError if the settings contradict each other."""
        return find_actuator(
            self.app_port,
            self.readiness_port,
            self.readiness_path,
            self.spring_properties,
            application_json(self.app_environment),
            self.app_environment,
        )
