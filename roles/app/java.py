"""Chooses the Java of an app server, and checks that it can run the JAR."""

import re
from dataclasses import dataclass

from roles.app.artifact import Artifact
from roles.cluster import Cluster
from roles.engine.member import Member
from roles.settings import Settings
from roles.survey import HostSurvey

DEFAULT_PACKAGE = "default-jre-headless"
# The version of default-jre and default-jdk, then the newer ones that the distribution has.
VERSIONS = {
    ("debian", "12"): (17,),
    ("debian", "13"): (21, 25),
    ("ubuntu", "22.04"): (11, 17, 21, 25),
    ("ubuntu", "24.04"): (21, 25),
}
OPENJDK = "openjdk-{}-jre-headless"
NUMBERED = re.compile(r"[a-z]+-([0-9]+)-(?:jre|jdk)\b")


@dataclass(frozen=True)
class Java:
    """A package's Java; `path` is None until it is installed, `version` if it is unknown."""

    package: str
    path: str | None
    version: int | None


def choose_java(settings: Settings, survey: HostSurvey, artifact: Artifact | None) -> Java:
    """Return the configured Java, or a newer one of the distribution if the default is too old.

    Without an artifact, the running release decides.
    """
    package = settings.java_package
    version = survey.java_version if survey.java else packaged_java(package, survey)
    needed = artifact.java if artifact else survey.running_java_version
    is_default = package == DEFAULT_PACKAGE and not settings.java_command
    if is_default and version and needed and version < needed:
        for newer in _versions(survey):
            if newer >= needed:
                return Java(OPENJDK.format(newer), survey.openjdk.get(str(newer)), newer)
    return Java(package, survey.java, version)


def java_error(
    cluster: Cluster, member: Member, survey: HostSurvey, artifact: Artifact
) -> str | None:
    """Report why an app server's Java can't run the JAR; None if it can, or if that is unknown."""
    settings = cluster.settings
    if member not in cluster.app:
        return None
    if settings.java_command and survey.java is None:
        return (
            f"java_command is {settings.java_command!r}: there is no such program that the app "
            "can run (its sandbox hides home folders and the host's /tmp). Install it, or set "
            "another path."
        )
    found = choose_java(settings, survey, artifact).version
    if artifact.java is None or found is None or found >= artifact.java:
        return None
    setting = "java_command" if settings.java_command else "java_package"
    instead = "install a newer Java on the app servers and set java_command to its path"
    if any(version >= artifact.java for version in _versions(survey)):
        instead = f"remove {setting}, so that the kit installs the distribution's newer Java"
    return (
        f"app_jar is built for Java {artifact.java}, but {setting}={getattr(settings, setting)} "
        f"provides Java {found}: build it for {found}, or {instead}."
    )


def packaged_java(package: str, survey: HostSurvey) -> int | None:
    """Return the Java version that a package installs on a host; None if unknown."""
    if package.startswith(("default-jre", "default-jdk")):
        return min(_versions(survey), default=None)
    numbered = NUMBERED.match(package)
    return int(numbered[1]) if numbered else None


def _versions(survey: HostSurvey) -> tuple[int, ...]:
    return VERSIONS.get((survey.system, survey.system_version), ())
