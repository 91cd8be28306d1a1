"""Renders an app server's environment file, Spring properties and systemd units.

Some files belong to a revision (a release plus its settings). The other files are shared by both
slots, which are the server's two JVM instances.
"""

from collections.abc import Mapping
from pathlib import Path
from typing import Any

import yaml

from roles.agent.slots.environment_file import (
    ACTUATOR,
    APP_FILES,
    PROFILE,
    READINESS,
    SECRETS,
    STATIC_FILES,
    Environment,
    environment_text,
)
from roles.agent.slots.jvm_limits import stop_seconds
from roles.agent.slots.readiness import Readiness
from roles.app.artifact import Artifact
from roles.app.environment import Peers, app_environment
from roles.app.folders import IN_A_HOME
from roles.app.own_files import files_sum, read_app_files
from roles.app.paths import AppPaths
from roles.app.settings import AppSettings
from roles.engine.agent import PYTHON, program, variables_of
from roles.engine.installed_files import checksum
from roles.engine.member import Member
from roles.engine.templates import render

LIBRARY = Path(__file__).parent / "library"
# systemd's sandbox options for the app's service. They also apply when scripts/release.sh and
# scripts/archive.sh run code from a JAR.
SANDBOX = (
    "NoNewPrivileges=yes",
    "CapabilityBoundingSet=",
    "LockPersonality=yes",
    "PrivateDevices=yes",
    "PrivateMounts=yes",
    "ProtectClock=yes",
    "ProtectControlGroups=yes",
    "ProtectHome=yes",
    "ProtectHostname=yes",
    "ProtectKernelLogs=yes",
    "ProtectKernelModules=yes",
    "ProtectKernelTunables=yes",
    "ProtectProc=invisible",
    "ProtectSystem=strict",
    "RemoveIPC=yes",
    "RestrictNamespaces=yes",
    "RestrictRealtime=yes",
    "RestrictSUIDSGID=yes",
    "SystemCallArchitectures=native",
    # Allow only systemd's set of system calls for services, which excludes mounting, tracing and
    # setting the clock. Any other call fails with EPERM instead of killing the process.
    "SystemCallErrorNumber=EPERM",
    "SystemCallFilter=@system-service",
)
PRIVATE_UMASK, USUAL_UMASK = "0077", "0022"


def unpacking_sandbox(paths: AppPaths) -> tuple[str, ...]:
    """Return the sandbox for code that release.sh runs from a JAR: no network and no secrets."""
    return (
        *SANDBOX,
        f"UMask={PRIVATE_UMASK}",
        "PrivateNetwork=yes",
        # Forbid Unix sockets (AF_UNIX). PrivateNetwork doesn't block socket files, so the code
        # could otherwise connect to a local database, for example.
        "RestrictAddressFamilies=AF_INET AF_INET6",
        f"InaccessiblePaths=-{paths.configuration}",
    )


def render_environment(
    settings: AppSettings,
    member: Member,
    peers: Peers,
    secrets: Mapping[str, str],
    artifact: Artifact | None = None,
    static: str = "",
) -> str:
    """Return the text of the environment file.

    A revision's name is derived from this text. A change to the files listed in `app_files`, or to
    the static files, must create a new revision too. So the notes have the checksum of
    `app_files` and the version of the static files (`static`).
    """
    notes = {
        PROFILE: settings.session_profile,
        READINESS: settings.actuator.urls["readiness"],
        ACTUATOR: settings.actuator.urls["actuator"],
        APP_FILES: files_sum(read_app_files(settings.app_files)),
        STATIC_FILES: static,
        # A rollback keeps these, also if its settings or its machine no longer name them.
        SECRETS: " ".join(sorted(secrets)),
    }
    variables = app_environment(settings, member, peers, artifact, secrets)
    return environment_text(Environment(variables, notes))


# The length of the settings' checksum in a revision's name: enough to avoid collisions on one site.
SETTINGS_CHECKSUM_LENGTH = 8


class QuotingDumper(yaml.SafeDumper):
    """Writes YAML with all strings in quotes."""


QuotingDumper.add_representer(
    str, lambda dumper, text: dumper.represent_scalar("tag:yaml.org,2002:str", text, style='"')
)


def render_properties(settings: AppSettings) -> str:
    return properties_text(settings.spring_properties)


def properties_text(properties: Mapping[Any, Any]) -> str:
    # Quote all strings, because Spring would mistake some of PyYAML's unquoted strings for numbers.
    # Keep the order, because Spring binds a map in that order, and the first rule may win.
    text = yaml.dump(properties, Dumper=QuotingDumper, sort_keys=False, width=float("inf"))
    # Spring Boot 4 reads the document `{}` as a property without a name, on which Actuator's `env`
    # endpoint fails.
    return f"# Made by the deploy.\n{text if properties else ''}"


def render_unit(settings: AppSettings, java: str, release: str, jar: str) -> str:
    """Render a slot's systemd unit; `java` is the executable's path, `jar` the JAR's file name."""
    paths, shutdown_seconds = settings.paths, settings.shutdown_seconds
    return render(
        "app/systemd/system/app@slot.service.j2",
        **paths.variables,
        java=java,
        release_folder=paths.release(release),
        jar=jar,
        app_heap_percent=settings.app_heap_percent,
        shutdown_seconds=shutdown_seconds,
        stop_seconds=stop_seconds(shutdown_seconds),
        app_user=settings.app_user,
        user=settings.user,
        group=settings.group,
        working_directory=settings.working_directory,
        umask=settings.app_umask or (USUAL_UMASK if settings.app_user else PRIVATE_UMASK),
        sandbox=SANDBOX,
        app_folders=settings.app_folders,
        in_homes=list(filter(IN_A_HOME.fullmatch, settings.app_folders)),
        adopt_folders=settings.adopt_folders,
    )


def revision_name(release: str, environment: str, properties: str, unit: str) -> str:
    """Return the name of a release with its settings, which is the same on every server."""
    settings = checksum("\0".join([environment, properties, unit]))
    return f"{release}.{settings[:SETTINGS_CHECKSUM_LENGTH]}"


def readiness_checks(settings: AppSettings, url_address: str) -> Readiness:
    readiness = settings.actuator.urls["readiness"]
    return Readiness(url_address, readiness, settings.start_timeout, settings.readiness_timeout)


def shared_files(settings: AppSettings, url_address: str) -> dict[str, bytes]:
    """Return the content of the files that both slots use (`AppPaths.shared_paths`), by path."""
    paths = settings.paths
    variables = {
        **paths.variables,
        **variables_of(readiness_checks(settings, url_address)),
        "session_seconds": str(settings.session_timeout_seconds or 0),
        "restart_hung_jvm": "yes" if settings.restart_hung_jvm else "",
    }

    def unit(template: str) -> bytes:
        name = f"app/systemd/system/{template}.j2"
        return render(name, **paths.variables, python=PYTHON).encode()

    return {
        paths.unit_file: unit("app.service"),
        paths.unit_options: unit("app.service.d/zz-log.conf"),
        paths.slot_options: unit("app@.service.d/00-slot.conf"),
        paths.sum_unit_file: unit("sum@.service"),
        paths.supervisor_unit_file: unit("supervisor.service"),
        paths.supervisor_program: program(["services.supervisor"], variables).encode(),
        paths.loader_jar: (LIBRARY / "loader.jar").read_bytes(),
        paths.library_jar: (LIBRARY / "library.jar").read_bytes(),
    }
