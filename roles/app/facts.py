"""Facts about the app on a host."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Self

from roles.agent.facts import Found
from roles.agent.slots.names import SLOTS, State
from roles.agent.slots.session_store import SessionStore, parse_session_store
from roles.engine.facts import all_of, by_name, fact, facts, flag, number, read_facts, text
from roles.profile import Profile
from roles.system.facts import SystemFacts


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
    return Revision(name, release, fingerprint, Profile(profile), "".join(actuator))


def _profile(values: Sequence[str]) -> Profile:
    return Profile(values[0]) if values else Profile.NONE


def _session_store(values: Sequence[str]) -> SessionStore | None:
    return parse_session_store(values[0]) if values else None


@dataclass(frozen=True)
class SlotFacts:
    """A slot's record, and what runs there."""

    name: str = text("")
    state: State = text("empty")
    revision: str = text("")
    release: str = text("")
    profile: Profile = fact(_profile)
    id: str = text("")
    families: str = text("")
    # The first characters of the IDs of the slot's share of the sessions from Redis.
    prefixes: str = text("")
    port: int = number(0)
    # The name of its session cookie, if its JVM has reported one.
    cookie: str = text("")
    # The Unix time at which draining ends, and whether the host has acted on it.
    until: int = number(0)
    is_past: bool = flag()
    # It is stopped for a restart, or runs the unchecked release `candidate`.
    is_suspended: bool = flag()
    candidate: str | None = text()
    process: int = number(0)
    listens: bool = flag()
    fingerprint: str = text("")
    is_fresh: bool = flag()
    # The memory that it uses now, and right after a start.
    mb: int = number(0)
    start_mb: int = number(0)
    # None unless it keeps its sessions in Redis.
    session_store: SessionStore | None = fact(_session_store)
    # The sessions in its memory, and those that a restart would end; None if that is unknown.
    sessions: int | None = number()
    unsaveable: int | None = number()
    # The JVM tells `unsaveable` only when asked. Sessions may be too busy or large to be checked.
    needs_inspection: bool = flag()
    unchecked: int = number(0)
    # It drains, and only test visitors have a session there.
    is_vacant: bool = flag()
    # Its JVM can take part in a handover; and why its own sessions would not work elsewhere.
    can_share: bool = flag()
    reason_to_stay: str = text("")
    # Its JVM can give sessions to one that saves them in Redis, or take them.
    can_give: bool = flag()
    can_take: bool = flag()
    # In a swap to `sticky`, the old JVM exports sessions from Redis, and the new JVM imports them.
    can_export: bool = flag()
    can_import: bool = flag()
    # Known after an inspection for Redis: see RedisFit.
    redis_obstacle: str = text("")
    kilobytes: int = number(0)
    # A handover is under way: both slots serve all sessions.
    is_shared: bool = flag()
    # It should stop, but still has these sessions. Unless they are `unmovable`, they are just busy.
    staying: int = number(0)
    unmovable: int = number(0)
    # Sessions that have ended since the last release, in a restart or stop by the host itself.
    lost: str | None = text()


def _slots(found: Found) -> tuple[SlotFacts, ...]:
    def read(name: str) -> SlotFacts:
        own = {key.partition("_")[2]: found[key] for key in found if key.startswith(f"{name}_")}
        return read_facts(SlotFacts, {**own, "name": [name]})

    return tuple(map(read, SLOTS))


def _inspected(slot: SlotFacts, result: SlotFacts) -> SlotFacts:
    if not slot.needs_inspection:
        return slot
    if result.unsaveable is None:
        # There was no answer. A restart would still save what it can.
        result = replace(slot, unsaveable=0, unchecked=slot.sessions or 0)
    return replace(
        slot,
        needs_inspection=False,
        unsaveable=result.unsaveable,
        unchecked=result.unchecked,
        redis_obstacle=result.redis_obstacle,
        kilobytes=result.kilobytes,
        reason_to_stay=slot.reason_to_stay or result.reason_to_stay,
    )


@dataclass(frozen=True)
class AppFacts(SystemFacts):
    """Facts about an app server; None stands for what doesn't exist yet."""

    app_user: str | None = text()
    has_app_group: bool = flag()
    folders: dict[str, str] = by_name("folder")
    # An earlier kit has lowered net.ipv4.tcp_retries2.
    has_short_tcp_timeout: bool = flag()
    java: str | None = text()
    java_version: int | None = number()
    # The distribution's installed Javas by version, and the one in the app's unit.
    openjdk: dict[str, str] = by_name()
    running_java: str | None = text()
    running_java_version: int | None = number()

    release: str | None = text()
    installed: tuple[str, ...] = all_of()
    # The version of each installed release whose JAR has one.
    versions: dict[str, str] = by_name()
    # The releases whose files are complete.
    whole: tuple[str, ...] = all_of()
    # The checksums of the running release's libraries, unless the desired one is installed.
    libraries: tuple[str, ...] = all_of("library")
    # The desired, or else the running release has no class archive for the installed Java.
    wants_archive: bool = flag()
    fingerprint: str | None = text()
    # The fingerprint and name of the revision that last passed the health checks.
    healthy: str | None = text()
    revision: str | None = text()
    previous: str | None = text()
    # An unfinished run has updated this server: when, and whether with other migrations.
    moved: bool = flag()
    moved_at: int = number(0)
    has_migrated: bool = flag()
    revisions: tuple[Revision, ...] = all_of("kept", _revision)
    # The revisions that have a list of their migrations.
    with_migrations: tuple[str, ...] = all_of()
    # Where the running revision has its migrations, as its app has reported.
    locations: tuple[str, ...] = all_of("location")
    # The version of static_folder of each revision that has one.
    static_of: dict[str, str] = by_name()
    # The name of the session cookie of each revision whose JVM has reported one.
    cookie_of: dict[str, str] = by_name()
    # Where revisions keep their sessions in Redis, and the revisions that use the kit's own Redis.
    session_store_of: dict[str, SessionStore] = by_name(read=parse_session_store)
    with_own_redis: tuple[str, ...] = all_of()
    # By revision: a Java that is gone, and the names of passwords and URLs that have changed since.
    missing_java: dict[str, str] = by_name()
    other_access: dict[str, str] = by_name()
    history: tuple[str, ...] = all_of()
    rolled_back: tuple[str, ...] = all_of("rolled-back")

    slots: tuple[SlotFacts, ...] = facts(_slots)
    # The checksum of the files that both slots use.
    shared_by_slots: str | None = text()

    # The following facts are the active slot's.
    active: bool = flag(word="active")
    # Other users can read the environment or the properties.
    exposed: bool = flag()
    port: int | None = number()
    running_user: str = text("")
    # A log that it has open, and a file in its state folder that is no log.
    log_file: str = text("")
    state_file: str = text("")
    # The HTTP status of the readiness check; 0 for no answer.
    answered: int | None = number()
    actuator: str | None = text()
    profile: Profile = fact(_profile)
    sessions_in_memory: int | None = number()
    sets_up_redis: bool = flag()

    def slot(self, state: State) -> SlotFacts:
        """Return the active or the draining slot; an empty one if there is none."""
        return next((each for each in self.slots if each.state == state), SlotFacts())

    def with_inspection(self, found: Found) -> Self:
        """Return the facts with the output of the query inspect_slots."""
        return replace(self, slots=tuple(map(_inspected, self.slots, _slots(found))))

    def is_intact(self, slot: SlotFacts) -> bool:
        """Return whether a slot runs from the files that passed its health checks."""
        is_unchanged = self.fingerprint == self.healthy and self.release in self.whole
        return slot.is_fresh and (slot.state != "active" or (is_unchanged and not self.exposed))

    @property
    def unwatched_since(self) -> int:
        """Return when a deploy that has not ended replaced a revision here; 0 if none has."""
        return self.moved_at if self.previous and self.previous not in self.rolled_back else 0

    @property
    def ready(self) -> bool:
        return self.answered == 200

    @property
    def answers(self) -> bool:
        """Return whether the app responded without a server error.

        404 and 401 are responses too: the running release may not have the path that is now
        configured.
        """
        return self.active and self.answered is not None and 0 < self.answered < 500
