"""Settings of the app."""

from pathlib import Path
from typing import Annotated, Any

from pydantic import BeforeValidator, StringConstraints, ValidationInfo, field_validator

from roles.app.actuator import Actuator, ReadinessPath, find_actuator
from roles.app.folders import checked_folder
from roles.app.paths import AppPaths
from roles.app.spring import application_json
from roles.engine.durations import Seconds
from roles.engine.local_paths import LocalFile
from roles.engine.setting_types import (
    EnvironmentName,
    Label,
    Line,
    TextLine,
    UnprivilegedPort,
)
from roles.engine.spelling import comma_separated
from roles.engine.value_limits import TOO_DEEP, beyond_limits
from roles.site import SiteSettings

# Spring's profile if the operator names none.
DEFAULT_PROFILE = "prod"
Profiles = Annotated[
    str, StringConstraints(pattern=r"^[A-Za-z0-9._,-]*$"), BeforeValidator(comma_separated)
]


def second_port_of(port: int) -> int:
    """Return the port that the other slot uses instead; actuator.sh calculates the same."""
    return port + 10_000 if port < 22_768 else port - 10_000


class AppSettings(SiteSettings):
    """The app, its Java and its configuration."""

    app_jar: LocalFile
    app_port: UnprivilegedPort
    app_java_opts: Line
    java_package: Annotated[str, StringConstraints(pattern=r"^[a-z0-9][a-z0-9+.-]+$")]
    java_command: Annotated[str, StringConstraints(pattern=r"^(/[A-Za-z0-9._+-]+)*$")]
    spring_profiles: Profiles | None
    spring_properties: dict[Any, Any]
    app_environment: dict[EnvironmentName, TextLine]
    app_secrets: list[EnvironmentName]
    app_folders: list[str]
    readiness_path: ReadinessPath
    readiness_port: UnprivilegedPort | None
    release_label: Label
    start_timeout: Seconds

    @field_validator("app_folders")
    @classmethod
    def _check_folders(cls, folders: list[str], info: ValidationInfo) -> list[str]:
        # An invalid app_name is missing here, and has its own error.
        paths = AppPaths(info.data.get("app_name", ""))
        return [checked_folder(folder, paths) for folder in folders]

    @field_validator("app_environment")
    @classmethod
    def _check_json(cls, environment: dict[str, str]) -> dict[str, str]:
        try:
            problem = beyond_limits(application_json(environment), allows_any_text=True)
        except RecursionError:
            problem = TOO_DEEP
        if problem:
            raise ValueError(f"another SPRING_APPLICATION_JSON, as this one {problem}")
        return environment

    @property
    def paths(self) -> AppPaths:
        return AppPaths(self.app_name)

    @property
    def active_profiles(self) -> str:
        return DEFAULT_PROFILE if self.spring_profiles is None else self.spring_profiles

    @property
    def given_properties(self) -> tuple[dict[str, Any], ...]:
        """The settings with the operator's properties for Spring; the later one wins."""
        return self.spring_properties, self.app_environment

    @property
    def second_port(self) -> int:
        return second_port_of(self.app_port)

    @property
    def jar(self) -> Path:
        return Path(self.app_jar)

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
