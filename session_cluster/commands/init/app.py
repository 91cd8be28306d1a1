"""Derives suggested settings and advice for `init` from the app's JAR."""

import re
from collections.abc import Iterator, Sequence
from pathlib import Path

from roles.app.actuator import PORT
from roles.app.artifact import Artifact
from roles.app.default_profile import ACTIVE
from roles.app.dependencies import boot_version, build_lines, has_library
from roles.app.jar_properties import active_properties, effective, list_elements
from roles.engine.short_messages import shortened

# The version in the name of a JAR, such as shop-1.2.3-SNAPSHOT.jar.
NUMBERED = re.compile(r"-\d.*$")


def suggested_name(artifact: Artifact) -> str:
    stem = NUMBERED.sub("", artifact.path.stem).lower()
    return re.sub(r"[^a-z0-9]+", "-", stem).strip("-0123456789")[:31] or "site"


def own_profiles(artifact: Artifact) -> str:
    """Return the Spring profiles that are activated by the configuration inside the JAR."""
    return ",".join(list_elements(effective(active_properties(artifact.documents, ""), ACTIVE)))


def packaged_value(artifact: Artifact, profiles: str, name: str) -> str:
    """Return a property as the JAR's own files have it, with its placeholders; "" if unset."""
    entries = effective(active_properties(artifact.documents, profiles), name)
    return str(entries[-1].value) if entries else ""


def is_fixed(value: str) -> bool:
    """Return whether a property's value is free of ${...} placeholders."""
    return "${" not in value


def actuator_port_property(artifact: Artifact, profiles: str) -> dict[str, str]:
    """Return Actuator's separate port, which the kit must know before it starts two JVMs."""
    port = packaged_value(artifact, profiles, PORT)
    return {PORT: port} if port.isdecimal() else {}


def placeholder_advice(artifact: Artifact, profiles: str) -> Iterator[str]:
    if not is_fixed(port := packaged_value(artifact, profiles, PORT)):
        yield f"The JAR has {PORT}={shortened(port)}: set readiness_port in group_data/."


def missing_libraries(artifact: Artifact, wanted: Sequence[str]) -> Iterator[str]:
    """Yield advice with the Maven or Gradle snippet that adds the `wanted` libraries to the app."""
    if wanted:
        build = build_file(artifact.path)
        lines = build_lines(wanted, is_gradle=build.name != "pom.xml")
        yield f"Add to {build}, and build the app again:\n\n{lines}\n"


def build_file(jar: Path) -> Path:
    """Return the build file of the project that a JAR was built in, or else pom.xml."""
    for folder in jar.absolute().parents[:4]:
        for name in ("pom.xml", "build.gradle", "build.gradle.kts"):
            if (folder / name).is_file():
                return folder / name
    return Path("pom.xml")


def description(artifact: Artifact) -> str:
    version = boot_version(artifact)
    kind = f"Spring Boot {version}" if version else "a Java program without Spring Boot's libraries"
    java = f", for Java {artifact.java} or newer" if artifact.java else ""
    return f"{artifact.path.name} is {kind}{java}."


def public_endpoints(artifact: Artifact) -> list[str]:
    """Return the Actuator endpoints that must be public because the app's front end calls them."""
    return ["info"] if has_library(artifact, "jhipster-framework") else []
