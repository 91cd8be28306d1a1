"""Facts about the app on a host."""

from dataclasses import dataclass
from typing import cast

from roles.app.settings import Profile
from roles.engine.facts import all_of, by_name, fact, flag, number, text


@dataclass(frozen=True)
class Revision:
    """A release and its settings that passed the health checks, as stored on a server.

    `actuator` is the Actuator URL from the revision's environment.
    """

    name: str
    release: str
    fingerprint: str
    profile: Profile
    actuator: str = ""


def _revision(value: str) -> Revision:
    name, release, fingerprint, profile, *actuator = value.split()
    return Revision(name, release, fingerprint, cast(Profile, profile), "".join(actuator))


@dataclass(frozen=True)
class AppFacts:
    """Facts about an app server; None stands for what doesn't exist yet."""

    app_user: str | None = text()
    folders: dict[str, str] = by_name("folder")
    # The kernel's net.ipv4.tcp_retries2, if the kit has set it.
    sends_again: int | None = number()
    java: str | None = text()
    java_version: int | None = number()
    # The distribution's installed Javas by version, and the one in the app's unit.
    openjdk: dict[str, str] = by_name()
    running_java: str | None = text()
    running_java_version: int | None = number()

    release: str | None = text()
    installed: tuple[str, ...] = all_of()
    # The releases whose files are complete.
    whole: tuple[str, ...] = all_of()
    # The checksums of the running release's libraries, if the asked release isn't installed.
    libraries: tuple[str, ...] = all_of("library")
    # The asked, or else the running release has no class archive for the installed Java.
    wants_archive: bool = flag()
    fingerprint: str | None = text()
    # The fingerprint and name of the revision that last passed the health checks.
    healthy: str | None = text()
    revision: str | None = text()
    previous: str | None = text()
    # An unfinished run has updated this server.
    moved: bool = flag()
    revisions: tuple[Revision, ...] = all_of("kept", _revision)
    history: tuple[str, ...] = all_of()
    rolled_back: tuple[str, ...] = all_of("rolled-back")

    active: bool = flag(word="active")
    # The process is newer than its files.
    fresh: bool = flag()
    # Other users can read the environment or the properties.
    exposed: bool = flag()
    # The port of the main process, and the one in its environment.
    port: int | None = number()
    own_port: int | None = number()
    # The port of another release that still runs, its fingerprint and its sessions in memory. If it
    # does so for its visitors: its profile, and the Unix time at which the host ends it.
    old_port: int | None = number()
    old_fingerprint: str | None = text()
    # It came after the current release.
    old_is_newer: bool = flag()
    old_profile: str | None = text()
    old_until: int | None = number()
    old_sessions: int | None = number()
    # Its memory, and whether the host ends it by itself.
    old_mb: int = number(0)
    old_ends: bool = flag()
    # The app has files in its state folder.
    keeps_files: bool = flag()
    # The HTTP status of the readiness check; 0 for no answer.
    answered: int | None = number()
    actuator: str | None = text()
    sessions: str | None = text()
    sessions_in_memory: int | None = number()
    session_redis: tuple[str, ...] = fact(lambda values: tuple(values[0].split()) if values else ())
    session_tls: bool = flag()
    session_namespace: str | None = text()
    sets_up_redis: bool = flag()

    @property
    def ready(self) -> bool:
        """Return whether the app reported that it is ready."""
        return self.answered == 200

    @property
    def answers(self) -> bool:
        """Return whether the app responded without a server error.

        404 and 401 are responses too: the running release may not have the path that is now
        configured.
        """
        return self.active and self.answered is not None and 0 < self.answered < 500
