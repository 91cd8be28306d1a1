"""Detects the libraries in an app's JAR, and generates the build lines that add missing ones."""

import re
from collections.abc import Sequence

from roles.app.artifact import Artifact

SESSION = "spring-session-data-redis"
OTHER_STORES = ("spring-session-jdbc", "spring-session-hazelcast", "spring-session-data-mongodb")
BOOT_VERSION = re.compile(r"spring-boot-(\d+[\w.-]*)\.jar")
# The dependencies that an app needs for sessions in Redis, by Spring Boot's major version.
SESSION_STARTERS = {
    3: (
        "org.springframework.boot:spring-boot-starter-data-redis",
        "org.springframework.session:spring-session-data-redis",
    ),
    4: ("org.springframework.boot:spring-boot-starter-session-data-redis",),
}


def has_library(artifact: Artifact, *names: str) -> bool:
    """Return whether a JAR contains a library whose file name starts with one of the `names`."""
    return any(library.startswith(names) for library in artifact.libraries)


def boot_version(artifact: Artifact) -> str | None:
    """Return the version of Spring Boot in a JAR; None if it contains none."""
    found = filter(None, map(BOOT_VERSION.fullmatch, artifact.libraries))
    return next((match[1] for match in found), None)


def boot_is_before(artifact: Artifact, *version: int) -> bool:
    """Return whether the JAR's Spring Boot is older than `version`; pass `3, 1` for 3.1."""
    found = boot_version(artifact)
    return found is not None and tuple(map(int, re.findall(r"\d+", found))) < version


def own_session_store(artifact: Artifact) -> str | None:
    """Return the app's Spring Session module for a store other than Redis, if it has one."""
    return next((name for name in OTHER_STORES if has_library(artifact, name)), None)


def keeps_own_sessions(artifact: Artifact) -> bool:
    """Return whether the app has a Spring Session store such as JDBC, but not the Redis store."""
    return own_session_store(artifact) is not None and not has_library(artifact, SESSION)


def missing_session_starters(artifact: Artifact) -> Sequence[str]:
    """Return the Maven coordinates that the app must add to store its sessions in Redis."""
    version = boot_version(artifact)
    if version is None or has_library(artifact, SESSION):
        return ()
    return SESSION_STARTERS[3 if boot_is_before(artifact, 4) else 4]


def build_lines(coordinates: Sequence[str], is_gradle: bool) -> str:
    """Return the lines for build.gradle or pom.xml that add libraries."""
    if is_gradle:
        return "\n".join(f'implementation("{each}")' for each in coordinates)
    return "\n".join(
        f"<dependency>\n  <groupId>{group}</groupId>\n  <artifactId>{name}</artifactId>\n"
        "</dependency>"
        for group, name in (each.split(":") for each in coordinates)
    )
