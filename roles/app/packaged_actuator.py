"""Locates Actuator by all of the app's properties, including those in its JAR."""

from collections.abc import Mapping

from roles.app.actuator import BASE_PATH, CONTEXT_PATH, PORT, SERVLET_PATH, find_actuator
from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.dependencies import has_library
from roles.app.settings import AppSettings
from roles.app.spring import canonical
from roles.engine.errors import RefusedError
from roles.engine.short_messages import shortened

WEBFLUX_PATH = "spring.webflux.base-path"
JERSEY_PATH = "spring.jersey.application-path"


def actuator_url(
    artifact: Artifact | None, settings: AppSettings, secrets: Mapping[str, str]
) -> str:
    """Return the URL at which this JAR will have Actuator, in the format of `Actuator.urls`.

    Raises RefusedError if the kit can't keep visitors away from that place.
    """
    configured = settings.actuator.urls["actuator"]
    if not artifact or not has_library(artifact, "spring-boot-actuator"):
        return configured
    # nginx sends no requests to a separate port, and the kit's variables override the JAR's port.
    if settings.actuator.has_own_port:
        return configured
    configuration = Configuration(
        artifact, settings, {**secrets, "SERVER_PORT": str(settings.app_port)}
    )
    port = configuration.value(PORT)
    # A negative port turns Actuator's endpoints off.
    if port.startswith("-"):
        return configured
    if port not in ("", str(settings.app_port)):
        raise RefusedError(
            f"The app has {_assignment(configuration, PORT)}, but the kit's settings lack that "
            "port, so Actuator would be open to other hosts. Set readiness_port to the port that "
            "Actuator should use. The kit then binds it to 127.0.0.1, and requests readiness_path "
            "there."
        )
    paths = _paths(artifact, configuration)
    if paths.get(BASE_PATH) == "":
        raise RefusedError(
            f"The app has {_assignment(configuration, BASE_PATH)}: nginx can't tell Actuator from "
            "the site there, so it can't keep visitors out. Set another path in spring_properties, "
            "or a separate port with readiness_port."
        )
    return find_actuator(settings.app_port, None, settings.readiness_path, paths).urls["actuator"]


def _paths(artifact: Artifact, configuration: Configuration) -> dict[str, str]:
    """Return the properties that are set among those that make up Actuator's path."""
    has_mvc = has_library(artifact, "spring-webmvc")
    is_reactive = configuration.value("spring.main.web-application-type").lower() == "reactive" or (
        has_library(artifact, "spring-webflux") and not has_mvc
    )
    is_jersey = has_library(artifact, "jersey-server") and not has_mvc
    # `find_actuator` knows Spring MVC's names. The other web frameworks have their own properties.
    prefixes = (
        {CONTEXT_PATH: WEBFLUX_PATH}
        if is_reactive
        else {CONTEXT_PATH: CONTEXT_PATH, SERVLET_PATH: JERSEY_PATH if is_jersey else SERVLET_PATH}
    )
    return {
        name: f"/{configuration.value(source).strip().removeprefix('/')}".removesuffix("/")
        for name, source in {**prefixes, BASE_PATH: BASE_PATH}.items()
        if canonical(source) in configuration.entries
    }


def _assignment(configuration: Configuration, name: str) -> str:
    """Quote a property with its placeholders, because their values may be secrets."""
    entry = configuration.entries[canonical(name)]
    return f"{name}={shortened(entry.text)} in {shortened(entry.source)}"
