"""Refuses a JAR whose own properties put Actuator where the kit can't close it.

This only spares a failed start. The agent checks what the new JVM reports, before the cutover.
"""

from collections.abc import Mapping

from roles.app.actuator import BASE_PATH, PORT
from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.dependencies import has_library
from roles.app.settings import AppSettings
from roles.app.spring import canonical
from roles.engine.errors import RefusedError
from roles.engine.short_messages import shortened


def refuse_open_actuator(
    artifact: Artifact, settings: AppSettings, secrets: Mapping[str, str]
) -> None:
    # nginx sends no requests to a separate port, and the kit's variables override the JAR's port.
    if settings.actuator.has_own_port or not has_library(artifact, "spring-boot-actuator"):
        return
    configuration = Configuration(
        artifact, settings, {**secrets, "SERVER_PORT": str(settings.app_port)}
    )
    port = configuration.value(PORT)
    # A negative port turns Actuator's endpoints off.
    if port.startswith("-"):
        return
    if port.isdecimal() and int(port) != settings.app_port:
        raise RefusedError(
            f"The app has {_assignment(configuration, PORT)}, but the kit's settings lack that "
            "port, so Actuator would be open to other hosts. Set readiness_port to the port that "
            "Actuator should use. The kit then binds it to 127.0.0.1, and requests readiness_path "
            "there."
        )
    if configuration.value(BASE_PATH).strip() == "/":
        raise RefusedError(
            f"The app has {_assignment(configuration, BASE_PATH)}: nginx can't tell Actuator from "
            "the site there, so it can't keep visitors out. Set another path in spring_properties, "
            "or a separate port with readiness_port."
        )


def _assignment(configuration: Configuration, name: str) -> str:
    """Quote a property with its placeholders, because their values may be secrets."""
    entry = configuration.entries[canonical(name)]
    return f"{name}={shortened(entry.text)} in {shortened(entry.source)}"
