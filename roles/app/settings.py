"""Settings of the app."""

import json
from pathlib import Path
from typing import Annotated, Any

from pydantic import BeforeValidator, StringConstraints, ValidationInfo, field_validator

from roles.agent.slots.names import second_port_of
from roles.app.actuator import Actuator, ReadinessPath, find_actuator
from roles.app.built_jars import only_match
from roles.app.documents import Document
from roles.app.folders import checked_folder, checked_working_directory
from roles.app.jar_properties import active_properties
from roles.app.own_files import configuration_in, read_app_files, read_env_file
from roles.app.paths import AppPaths
from roles.app.spring import (
    SHUTDOWN_SECONDS,
    application_json,
    canonical,
    configured_shutdown_seconds,
)
from roles.engine.durations import Seconds
from roles.engine.local_paths import LocalFile
from roles.engine.setting_types import (
    EnvironmentName,
    Label,
    Line,
    TextLine,
    UnprivilegedPort,
    setting,
)
from roles.engine.spelling import comma_separated
from roles.engine.value_limits import TOO_DEEP, beyond_limits
from roles.site import SiteSettings

# Spring's profile if the operator names none.
DEFAULT_PROFILE = "prod"
Profiles = Annotated[
    str, StringConstraints(pattern=r"^[A-Za-z0-9._,-]*$"), BeforeValidator(comma_separated)
]

FileName = Annotated[
    str,
    StringConstraints(
        pattern=r"^[A-Za-z0-9_][A-Za-z0-9._+@-]*(/[A-Za-z0-9_][A-Za-z0-9._+@-]*)*$", max_length=200
    ),
]
ACCOUNT = "[A-Za-z_][A-Za-z0-9_.-]*"
# The pattern for app_working_directory, which is written into a systemd unit. It rejects % and
# backslashes, which systemd would interpret, and a trailing space, which systemd would drop.
WORKING_DIRECTORY = r"^(/|/[^\x00-\x1f\x7f-\x9f%\\]*[^\x00-\x20\x7f-\x9f%\\])?$"


def _variable_as_text(value: object) -> object:
    """Write whole numbers and booleans as Spring reads them."""
    if isinstance(value, float):
        raise ValueError("a value in quotes, because Python reads a number such as 1.10 as 1.1")
    return json.dumps(value) if isinstance(value, int) else value


VariableValue = Annotated[TextLine, BeforeValidator(_variable_as_text)]


class AppSettings(SiteSettings):
    """The app, its Java and its configuration."""

    app_jar: LocalFile = setting(example="target/shop-*.jar")
    app_port: UnprivilegedPort = setting(example=8081)
    app_java_opts: Line = setting(
        example="-Duser.timezone=Asia/Seoul",
        accepts="JVM options on one line, without double quotes or control characters",
    )
    java_package: Annotated[str, StringConstraints(pattern=r"^[a-z0-9][a-z0-9+.-]+$")] = setting(
        example="openjdk-21-jre-headless", accepts="the name of a Debian package"
    )
    java_command: Annotated[str, StringConstraints(pattern=r"^(/[A-Za-z0-9._+-]+)*$")] = setting(
        example="/opt/jdk-25/bin/java",
        accepts='an absolute path without spaces, or "" for the java of java_package',
    )
    spring_profiles: Profiles | None = setting(
        example="prod,eu",
        accepts="Spring profiles of letters, digits and . _ -, separated by commas",
    )
    spring_properties: dict[Any, Any] = setting(example={"logging.level.root": "WARN"})
    app_environment: dict[EnvironmentName, VariableValue] = setting(
        example={"SHOP_CURRENCY": "KRW"}, accepts="variables (A-Z, 0-9, _) with single-line values"
    )
    app_secrets: list[EnvironmentName] = setting(
        example=["SPRING_DATASOURCE_PASSWORD"],
        accepts='names of environment variables, such as ["DB_PASSWORD"]',
    )
    app_env_file: LocalFile = setting(example="private/app.env")
    app_files: dict[FileName, LocalFile] = setting(
        example={"keystore.p12": "private/keystore.p12"},
        accepts='names with files on this machine, such as {"key.p12": "private/key.p12"}',
    )
    app_folders: list[str] = setting(
        example=["/srv/uploads"], accepts='folders such as ["/srv/uploads"]'
    )
    adopt_folders: dict[
        str,
        Annotated[str, StringConstraints(pattern=r"^(\.|[A-Za-z0-9_][A-Za-z0-9._+-]{0,254})?$")],
    ] = setting(
        example={"/home/ubuntu/shop/uploads": "uploads"},
        accepts='folders with a name or "", such as {"/opt/shop/uploads": "uploads"}',
    )
    app_user: Annotated[str, StringConstraints(pattern=f"^({ACCOUNT}(:{ACCOUNT})?)?$")] = setting(
        example="ubuntu",
        accepts='the name of a user, or USER:GROUP, or "" for a user of the app\'s own',
    )
    app_working_directory: Annotated[str, StringConstraints(pattern=WORKING_DIRECTORY)] = setting(
        example="/home/ubuntu/shop", accepts='an absolute path without % or a backslash, or ""'
    )
    app_umask: Annotated[str, StringConstraints(pattern=r"^(0?[0-7]{3})?$")] = setting(
        example="0027", accepts='three or four octal digits in quotes, such as "0027", or ""'
    )
    readiness_path: ReadinessPath = setting(
        example="/login",
        accepts='a path that starts with /, without spaces, or "" for Actuator\'s own',
    )
    readiness_port: UnprivilegedPort | None = setting(example=9090)
    release_label: Label = setting(
        example="v2-3",
        accepts="at most 40 letters, digits and . _ -, quoted if it looks like a number",
    )
    start_timeout: Seconds = setting(example=60)
    restart_hung_jvm: bool = setting(example=False)

    @field_validator("app_folders")
    @classmethod
    def _check_folders(cls, folders: list[str], info: ValidationInfo) -> list[str]:
        # If app_name is invalid, pydantic omits it from info.data and reports it separately.
        paths = AppPaths(info.data.get("app_name", ""))
        return [checked_folder(folder, paths) for folder in folders]

    @field_validator("adopt_folders")
    @classmethod
    def _check_adopted(cls, folders: dict[str, str], info: ValidationInfo) -> dict[str, str]:
        paths = AppPaths(info.data.get("app_name", ""))
        return {checked_folder(each, paths): folders[each] for each in folders}

    @field_validator("app_working_directory")
    @classmethod
    def _check_directory(cls, directory: str, info: ValidationInfo) -> str:
        paths = AppPaths(info.data.get("app_name", ""))
        return directory and checked_working_directory(directory, paths)

    @field_validator("app_files")
    @classmethod
    def _check_names(cls, files: dict[str, str]) -> dict[str, str]:
        for name in files:
            if any(other.startswith(f"{name}/") for other in files):
                raise ValueError(f"{name!r} as a file or as a folder, but not as both")
        return files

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
    def user(self) -> str:
        return self.app_user.partition(":")[0] or self.app_name

    @property
    def group(self) -> str:
        """The group that the app runs as; "" means the primary group of app_user."""
        return self.app_user.partition(":")[2] if self.app_user else self.app_name

    @property
    def working_directory(self) -> str:
        return (self.app_working_directory or "/") if self.app_user else self.paths.app_state

    @property
    def active_profiles(self) -> str:
        return DEFAULT_PROFILE if self.spring_profiles is None else self.spring_profiles

    @property
    def env_file_variables(self) -> dict[str, str]:
        """The variables of app_env_file, except any that app_environment also sets.

        The `check` command starts the app for a test, and uses app_environment to override
        variables such as the database URL. The file's values must not undo these overrides.
        """
        replaced = set(map(canonical, self.app_environment))
        found = read_env_file(self.app_env_file).variables
        return {name: value for name, value in found.items() if canonical(name) not in replaced}

    @property
    def file_documents(self) -> tuple[Document, ...]:
        """The parsed Spring configuration files among app_files, such as application.yml."""
        return configuration_in(read_app_files(self.app_files)) if self.app_files else ()

    @property
    def file_properties(self) -> dict[str, Any]:
        found = active_properties(self.file_documents, self.active_profiles)
        return {each.name: each.value for each in found}

    @property
    def given_properties(self) -> tuple[dict[str, Any], ...]:
        """The operator's Spring properties from each setting, in ascending precedence."""
        return (
            self.file_properties,
            self.spring_properties,
            self.app_environment,
            self.env_file_variables,
        )

    @property
    def second_port(self) -> int:
        return second_port_of(self.app_port)

    @property
    def jar(self) -> Path:
        return only_match(Path(self.app_jar))

    @property
    def shutdown_seconds(self) -> int:
        """The time for each phase of Spring's shutdown, unless a JVM reports a longer one."""
        configured = configured_shutdown_seconds(*self.given_properties)
        return SHUTDOWN_SECONDS if configured is None else configured

    @property
    def actuator(self) -> Actuator:
        """The Actuator endpoints; raises RefusedError if the settings contradict each other."""
        return find_actuator(
            self.app_port,
            self.readiness_port,
            self.readiness_path,
            self.file_properties,
            self.spring_properties,
            application_json(self.app_environment | self.env_file_variables),
            self.app_environment,
            self.env_file_variables,
        )
