"""Chooses the Java of an app server, and checks that it can run the JAR."""

import re
from dataclasses import dataclass

from roles.app.artifact import Artifact
from roles.app.facts import AppFacts
from roles.app.settings import AppSettings

DEFAULT_PACKAGE = "default-jre-headless"
# For each distribution, the Java version of default-jre and default-jdk, followed by the newer
# versions that the distribution also offers.
VERSIONS = {
    ("debian", "12"): (17,),
    ("debian", "13"): (21, 25),
    ("ubuntu", "22.04"): (11, 17, 21, 25),
    ("ubuntu", "24.04"): (21, 25),
    # Java 26 is left out, because Ubuntu removes it at the end of its support.
    ("ubuntu", "26.04"): (25,),
}
OPENJDK = "openjdk-{}-jre-headless"
# The libraries with which Java draws text, prints and plays sound. Newer OpenJDK packages only
# recommend them, and the kit installs no recommended packages.
FONT_LIBRARIES = ("libfontconfig1", "libfreetype6", "libharfbuzz0b")
DEVICE_LIBRARIES = ("libcups2", "libasound2")
# In later distributions, the names of DEVICE_LIBRARIES end in t64.
WITHOUT_T64 = {("debian", "12"), ("ubuntu", "22.04")}
# The fallback path, if the Java package is not installed yet or has its files in an unusual place.
FALLBACK_JAVA = "/usr/bin/java"
OTHER_JAVA = (
    "install that Java from a vendor such as Eclipse Temurin on each app server, and set "
    "java_command to its path"
)
NUMBERED = re.compile(r"[a-z]+-([0-9]+)-(?:jre|jdk)\b")


@dataclass(frozen=True)
class Java:
    """A Java package. `path` is None until it is installed, and `version` is None if unknown."""

    package: str
    path: str | None
    version: int | None


def choose_java(settings: AppSettings, facts: AppFacts, artifact: Artifact | None) -> Java:
    """Return the configured Java, or a newer OpenJDK package if the default package is too old.

    The minimum version is the version that the JAR (`artifact`) was built for. If `artifact` is
    None, the minimum is the version that the app currently runs on.
    """
    package = settings.java_package
    version = facts.java_version if facts.java else packaged_java(package, facts)
    needed = artifact.java if artifact else facts.running_java_version
    is_default = package == DEFAULT_PACKAGE and not settings.java_command
    if is_default and version and needed and version < needed:
        for newer in _versions(facts):
            if newer >= needed:
                return Java(OPENJDK.format(newer), facts.openjdk.get(str(newer)), newer)
    return Java(package, facts.java, version)


def java_path(settings: AppSettings, facts: AppFacts, artifact: Artifact | None) -> str:
    return settings.java_command or choose_java(settings, facts, artifact).path or FALLBACK_JAVA


def missing_libraries(settings: AppSettings, facts: AppFacts) -> list[str]:
    """Return what a plain `apt install` of the distribution's Java brings, and the host lacks."""
    if settings.java_command or not settings.java_package.startswith(("default-j", "openjdk-")):
        return []
    suffix = "" if (facts.system, facts.system_version) in WITHOUT_T64 else "t64"
    needed = [*FONT_LIBRARIES, *(name + suffix for name in DEVICE_LIBRARIES)]
    return [name for name in needed if name not in facts.packages]


def java_error(settings: AppSettings, facts: AppFacts, artifact: Artifact) -> str | None:
    """Report why an app server's Java can't run the JAR; None if it can, or if that is unknown."""
    if settings.java_command and facts.java is None:
        if settings.app_user:
            # `facts.java` is also None for a Java in a home folder, such as /home/ubuntu/jdk.
            # With the setting app_user, the app can access home folders, so report no error.
            # scripts/app_user.sh checks whether app_user can run java_command.
            return None
        return (
            f"java_command is {settings.java_command!r}: there is no such program that the app "
            "can run (its sandbox hides home folders and the host's /tmp). Install it, or set "
            "another path."
        )
    found = choose_java(settings, facts, artifact).version
    if artifact.java is None or found is None or found >= artifact.java:
        return None
    setting = "java_command" if settings.java_command else "java_package"
    instead = f"{OTHER_JAVA}, because the kit knows no such package in {_system(facts)}"
    if any(version >= artifact.java for version in _versions(facts)):
        instead = f"remove {setting}, so that the kit installs the distribution's newer Java"
    return (
        f"app_jar is built for Java {artifact.java}, but {setting}={getattr(settings, setting)} "
        f"provides Java {found}: build it for {found}, or {instead}."
    )


def unavailable_java_error(package: str, facts: AppFacts) -> str:
    """Return the message for a Java package that apt doesn't find."""
    offered = " or ".join(OPENJDK.format(version) for version in _versions(facts))
    return (
        f"The package sources of {_system(facts)} have no {package}. Set java_package to "
        f"{offered or DEFAULT_PACKAGE} and build the app for that version, or {OTHER_JAVA}."
    )


def _system(facts: AppFacts) -> str:
    return f"{str(facts.system).capitalize()} {facts.system_version}"


def packaged_java(package: str, facts: AppFacts) -> int | None:
    """Return the Java version that a package installs on a host; None if unknown."""
    if package.startswith(("default-jre", "default-jdk")):
        return min(_versions(facts), default=None)
    numbered = NUMBERED.match(package)
    return int(numbered[1]) if numbered else None


def _versions(facts: AppFacts) -> tuple[int, ...]:
    return VERSIONS.get((facts.system, facts.system_version), ())
