"""The facts that the kit gathers about the app on each app server.

scripts/parts/facts.sh prints the fields below. The inherited `DeployedApp` is the agent's reply.
"""

from dataclasses import dataclass, replace
from typing import Self

from roles.agent.queries.inspect_slots import Inspections, SlotInspection
from roles.agent.slots.facts import DeployedApp, SlotFacts
from roles.engine.facts import by_name, flag, number, text
from roles.system.facts import SystemFacts


def _inspected(slot: SlotFacts, result: SlotInspection) -> SlotFacts:
    slot = replace(slot, **result.redis_fit._asdict())
    if not slot.needs_inspection:
        return slot
    if result.unsaveable is None:
        # The JVM did not respond to the inspection. Count its sessions as unchecked rather than as
        # lost, because a restart would still save as many as possible.
        return replace(slot, needs_inspection=False, unsaveable=0, unchecked=slot.sessions or 0)
    return replace(
        slot,
        needs_inspection=False,
        unsaveable=result.unsaveable,
        unchecked=result.unchecked,
        with_tokens=result.with_tokens,
        reason_to_stay=slot.reason_to_stay or result.reason_to_stay,
    )


@dataclass(frozen=True, kw_only=True)
class AppFacts(DeployedApp, SystemFacts):
    """Facts about an app server. A field is None if the thing it describes doesn't exist yet."""

    app_user: str | None = text()
    has_app_group: bool = flag()
    # The login shell of the SSH user.
    login_shell: str = text("")
    folders: dict[str, str] = by_name("folder")
    # Whether the host has the sysctl file with which previous kit versions lowered
    # net.ipv4.tcp_retries2.
    has_short_tcp_timeout: bool = flag()
    java: str | None = text()
    java_version: int | None = number()
    # The paths of the installed OpenJDK executables, by major version.
    openjdk: dict[str, str] = by_name()
    # The path of the Java executable in the app's systemd unit.
    running_java: str | None = text()
    running_java_version: int | None = number()

    # Whether a class data sharing archive, which speeds up the JVM's start, needs to be created.
    # This fact refers to the desired release, or to the running release if none is being deployed.
    wants_archive: bool = flag()
    # The memory of the JVM that is creating an archive. A move of sessions stops that JVM.
    archiving_mb: int = number(0)
    # The path of any one file in /var/lib/APP that is not a log, such as an upload.
    state_file: str = text("")

    @property
    def session_seconds(self) -> int:
        """The session timeout of the active slot."""
        return self.slot("active").reported.session_seconds

    def with_inspection(self, inspections: Inspections) -> Self:
        """Return a copy of the facts, updated with the results of inspecting the sessions."""
        return replace(self, slots=tuple(map(_inspected, self.slots, inspections)))

    def is_intact(self, slot: SlotFacts) -> bool:
        """Return whether a slot runs from the files that passed its health checks."""
        is_unchanged = self.fingerprint == self.healthy and self.release in self.whole
        return slot.is_fresh and (slot.state != "active" or (is_unchanged and not self.exposed))

    @property
    def unwatched_since(self) -> int:
        """The Unix time at which an unfinished deploy updated this server, or 0.

        A deploy monitors the new revision for errors, which is called the watch. If the deploy is
        interrupted, this value tells the next deploy to repeat the watch.

        The value is 0 if there is no previous revision, or if that revision was rolled back.
        """
        return self.moved_at if self.previous and self.previous not in self.rolled_back else 0

    @property
    def ready(self) -> bool:
        return self.answered == 200

    @property
    def answers(self) -> bool:
        """Return whether the app responded to the readiness check with a status below 500.

        Even 401 and 404 count. The check requests the URL from the current settings, and the
        running release may be too old to serve that URL.
        """
        return self.active and self.answered is not None and 0 < self.answered < 500

    @property
    def is_silent(self) -> bool:
        """Whether the active JVM has accepted the readiness check, but not responded in time."""
        return self.slot("active").listens and self.answered == 0
