"""The libraries that an app needs for the kit, and the lines that add them to its build."""

import re
from collections.abc import Sequence

from roles.app.artifact import Artifact

SESSION = "spring-session-data-redis"
OTHER_STORES = ("spring-session-jdbc", "spring-session-hazelcast", "spring-session-data-mongodb")
BOOT_VERSION = re.compile(r"spring-boot-(\d+[\w.-]*)\.jar")
# Spring Boot 4 has a starter for sessions in Redis.
SESSION_STARTERS = {
    3: (
        "org.springframework.boot:spring-boot-starter-data-redis",
        "org.springframework.session:spring-session-data-redis",
    ),
    4: ("org.springframework.boot:spring-boot-starter-session-data-redis",),
}


def has_library(artifact: Artifact, *names: str) -> bool:
    """Return whether a JAR contains a library whose file name starts like one of these."""
    return any(library.startswith(names) for library in artifact.libraries)


def boot_version(artifact: Artifact) -> str | None:
    """Return the version of Spring Boot in a JAR; None if it contains none."""
    found = filter(None, map(BOOT_VERSION.fullmatch, artifact.libraries))
    return next((match[1] for match in found), None)


def boot_is_before(artifact: Artifact, *version: int) -> bool:
    """Return whether a JAR has a Spring Boot that is older than a version such as 3, 1."""
    found = boot_version(artifact)
    return found is not None and tuple(map(int, re.findall(r"\d+", found))) < version


def own_session_store(artifact: Artifact) -> str | None:
    """Return the library with which an app stores its sessions elsewhere than in Redis."""
    return next((name for name in OTHER_STORES if has_library(artifact, name)), None)


def keeps_own_sessions(artifact: Artifact) -> bool:
    """Return whether an app's sessions stay in its own store, because it has none for Redis."""
    return own_session_store(artifact) is not None and not has_library(artifact, SESSION)


def session_starters(artifact: Artifact) -> Sequence[str]:
    """Return what an app without Spring Session must add to store its sessions in Redis."""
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
