"""The facts that the kit gathers about the app on each app server.

scripts/parts/facts.sh and roles/agent/queries/app_facts.py print the facts on the host.
"""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Self

from roles.agent.facts import Found
from roles.agent.limits import DEFAULT_SESSION_SECONDS
from roles.agent.queries.inspect_slots import Inspections, SlotInspection
from roles.agent.slots.accounts import Account, parse_account
from roles.agent.slots.names import SLOTS, State
from roles.agent.slots.session_store import SessionStore, parse_session_store
from roles.engine.facts import all_of, by_name, fact, facts, flag, number, read_facts, text
from roles.profile import Profile
from roles.system.facts import SystemFacts


@dataclass(frozen=True)
class Revision:
    """A release and its settings that passed the health checks, as stored on a server.

    `fingerprint` is a checksum of the environment file, the Spring properties, the systemd unit and
    the release's name. `actuator` is the Actuator URL from the environment file.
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


@dataclass(frozen=True, kw_only=True)
class SlotFacts:
    """Facts about a slot, which is one of the app server's two JVM instances, blue or green."""

    name: str = text("")
    state: State = text("empty")
    revision: str = text("")
    release: str = text("")
    profile: Profile = fact(_profile)
    # The slot's ID, such as 3fa85f6457. The JVM appends it to the IDs of new in-memory sessions, so
    # that nginx can route their requests to this slot.
    id: str = text("")
    # A comma-separated list of families. A family is the first six characters of a slot ID.
    # For example, this slot takes over the sessions of the slot 9b1c2d0e4f. Their IDs still end
    # with 9b1c2d0e4f. Listing the family 9b1c2d makes nginx route those sessions to this slot.
    families: str = text("")
    # This slot's share of the sessions that move from Redis into memory. For example, "0123" means
    # the sessions whose IDs start with 0, 1, 2 or 3.
    prefixes: str = text("")
    port: int = number(0)
    # The name of the session cookie, if the slot's JVM has reported it.
    cookie: str = text("")
    # The Unix time at which the slot's drain time ends, or 0 if no deadline is set. At that time,
    # the kit's supervisor service on the host may restart the slot with the active revision.
    until: int = number(0)
    # Whether the supervisor service has handled the expired deadline `until`, with or without
    # restarting the slot.
    is_past: bool = flag()
    # Whether a restart of the slot has begun, but not finished.
    is_suspended: bool = flag()
    # The release that runs in the slot, but has not yet passed the health checks.
    candidate: str | None = text()
    process: int = number(0)
    # A unique name of the JVM that has the slot's sessions, or during a restart has saved them.
    jvm: str = text("")
    listens: bool = flag()
    # Whether sessions wait on disk for a JVM that is starting, or that systemd will start again.
    has_sessions_to_load: bool = flag()
    # Whether sessions from before a reboot or a manual stop wait on disk. They outlast a failed
    # start, and a restart in place takes them along.
    has_sessions_to_resume: bool = flag()
    fingerprint: str = text("")
    # Whether the JVM was started from the files that are installed now.
    is_fresh: bool = flag()
    # The JVM's memory use in MB: now, and right after its start.
    mb: int = number(0)
    start_mb: int = number(0)
    # The running JVM's limits: the options for its heap, and the time for its stop.
    heap_options: str = text("")
    stop_seconds: int = number(0)
    session_seconds: int = number(DEFAULT_SESSION_SECONDS)
    # Where in Redis the slot stores its sessions; None if it doesn't store them in Redis.
    session_store: SessionStore | None = fact(_session_store)
    # The checksum of the slot's password for the kit's own Redis; "" if the slot has none.
    redis_password_sum: str = text("")
    # The number of sessions in the JVM's memory, and how many of them a restart would lose. None
    # means unknown.
    sessions: int | None = number()
    unsaveable: int | None = number()
    # Whether a `sticky` JVM has its sessions in a store of its own, as with Spring Session JDBC.
    stores_outside: bool = flag()
    # Whether the app may keep sessions elsewhere than in Tomcat. `sessions` is then 0 or None.
    hides_sessions: bool = flag()
    # Whether the slot is draining, but its visitors use the active slot without a move of sessions.
    is_bypassed: bool = flag()
    # Why a draining slot won't restart with the active revision at the time `until`, or "".
    reason_to_keep_release: str = text("")
    # Whether `unsaveable` is unknown until the kit requests an inspection. In an inspection, the
    # JVM tries to serialize a sample of its sessions.
    needs_inspection: bool = flag()
    # The number of sessions that could not be inspected, such as busy or very large ones.
    unchecked: int = number(0)
    # Whether the slot is draining, and only the kit's test visitors still have sessions in it.
    is_vacant: bool = flag()
    # Whether the JVM supports a handover, which moves in-memory sessions to the new JVM.
    can_share: bool = flag()
    # Why the slot's sessions would not work in another JVM; "" if no reason is known.
    reason_to_stay: str = text("")
    # For a swap (a change of the session profile): whether the JVM can send its in-memory sessions
    # into Redis, whether it can move sessions into and out of Redis for another JVM, and whether it
    # can import them into its memory.
    can_give: bool = flag()
    can_take: bool = flag()
    can_import: bool = flag()
    # Whether the JVM's library is too old to get orders.
    is_outdated: bool = flag()
    # The path and domain of Spring Session's cookie, as in Set-Cookie; "" if the JVM reports none.
    cookie_scope: str = text("")
    # The next four facts are set only by the inspection before a swap to Redis.
    # Why Java's serialization can't store an attribute in Redis, so that new visitors would fail.
    redis_fault: str = text("")
    # Whether that fault is only a lost value, which may be a cache that the app refills.
    is_fault_doubtful: bool = flag()
    # Why the existing sessions can't move into Redis: the fault, or for example a shared object.
    redis_obstacle: str = text("")
    is_tested_for_redis: bool = flag()
    # The total size of the sessions, according to an inspection.
    kilobytes: int = number(0)
    # Whether a handover is in progress, during which both slots can serve every session.
    is_shared: bool = flag()
    # The number of sessions that this slot failed to move to the new JVM at the end of a handover.
    staying: int = number(0)
    # Equal to `staying` if the handover has reported a problem, such as a session that the new JVM
    # can't load. Otherwise 0, because the sessions can still move once their open requests finish.
    unmovable: int = number(0)
    # How many sessions were lost when the supervisor service restarted or stopped the slot: a
    # number or "unknown". The value is cleared when the next revision passes its health checks.
    lost: str | None = text()


def _slots(found: Found) -> tuple[SlotFacts, ...]:
    def read(name: str) -> SlotFacts:
        own = {key.partition("_")[2]: found[key] for key in found if key.startswith(f"{name}_")}
        return read_facts(SlotFacts, {**own, "name": [name]})

    return tuple(map(read, SLOTS))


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
        reason_to_stay=slot.reason_to_stay or result.reason_to_stay,
    )


@dataclass(frozen=True, kw_only=True)
class AppFacts(SystemFacts):
    """Facts about an app server. A field is None if the thing it describes doesn't exist yet."""

    app_user: str | None = text()
    has_app_group: bool = flag()
    # The login shell of the SSH user.
    login_shell: str = text("")
    folders: dict[str, str] = by_name("folder")
    # Whether the host has the sysctl file with which previous kit versions lowered
    # net.ipv4.tcp_retries2.
    has_short_tcp_timeout: bool = flag()
    # Whether the JVMs have an order to move sessions in a swap, or to forward their requests.
    has_move_order: bool = flag()
    # Whether a deploy has marked the host as the site's only app server.
    is_only_server: bool = flag()
    java: str | None = text()
    java_version: int | None = number()
    # The paths of the installed OpenJDK executables, by major version.
    openjdk: dict[str, str] = by_name()
    # The path of the Java executable in the app's systemd unit.
    running_java: str | None = text()
    running_java_version: int | None = number()

    release: str | None = text()
    installed: tuple[str, ...] = all_of()
    # The version of each installed release whose JAR has one.
    versions: dict[str, str] = by_name()
    # The releases whose files are intact. Only the running release and the desired release (the one
    # being deployed) are checked.
    whole: tuple[str, ...] = all_of()
    # The checksums of the dependency JARs in the running release. The server already has these
    # JARs, so the upload of a new release can omit them. Empty if the desired release is installed.
    libraries: tuple[str, ...] = all_of("library")
    # Whether a class data sharing archive, which speeds up the JVM's start, needs to be created.
    # This fact refers to the desired release, or to the running release if none is being deployed.
    wants_archive: bool = flag()
    # The memory of the JVM that is creating an archive. A move of sessions stops that JVM.
    archiving_mb: int = number(0)
    fingerprint: str | None = text()
    # The fingerprint of the revision that last passed the health checks.
    healthy: str | None = text()
    # The name of the revision that last passed the health checks.
    revision: str | None = text()
    previous: str | None = text()
    # Whether a command such as `deploy` has updated this server, but has not finished. The command
    # is either still running or was interrupted.
    moved: bool = flag()
    # The Unix time of that update.
    moved_at: int = number(0)
    # Whether that update has changed the app's list of database migrations.
    has_migrated: bool = flag()
    revisions: tuple[Revision, ...] = all_of("kept", _revision)
    # The revisions for which the server has stored a list of database migrations.
    with_migrations: tuple[str, ...] = all_of()
    # The Flyway and Liquibase locations that the running app has reported.
    locations: tuple[str, ...] = all_of("location")
    # The version of the static files (the setting static_folder) that belongs to each revision.
    static_of: dict[str, str] = by_name()
    # The largest upload in MB, by revision. Revisions of kit 0.7.0 and earlier have none.
    upload_limit_of: dict[str, int] = by_name(read=int)
    # The name of the session cookie, by revision, if the revision's JVM has reported it.
    cookie_of: dict[str, str] = by_name()
    # Where in Redis each revision stores its sessions.
    session_store_of: dict[str, SessionStore] = by_name(read=parse_session_store)
    # The revisions that use the Redis that the kit manages, rather than an external one.
    with_own_redis: tuple[str, ...] = all_of()
    # The value of REDIS_DATA, for each revision that keeps its own data in Redis.
    redis_data_of: dict[str, str] = by_name()
    # The path of each revision's Java executable, if that executable no longer exists.
    missing_java: dict[str, str] = by_name()
    history: tuple[str, ...] = all_of()
    rolled_back: tuple[str, ...] = all_of("rolled-back")

    slots: tuple[SlotFacts, ...] = facts(_slots)

    @property
    def session_seconds(self) -> int:
        """The session timeout of the active slot."""
        return self.slot("active").session_seconds

    # The Redis hosts to which a slot connects without TLS, with IPv6 addresses in brackets.
    redis_in_clear: tuple[str, ...] = all_of()
    accounts: tuple[Account, ...] = all_of("account", parse_account)
    # How many seconds ago a failed swap in place has left copies of sessions in Redis, if it has.
    age_of_copies: int | None = number()
    # Whether the last attempt to start a second JVM next to the first has succeeded.
    runs_side_by_side: bool = flag()
    # The checksum of the files that both slots use.
    shared_by_slots: str | None = text()

    # The remaining facts describe the active slot.
    active: bool = flag(word="active")
    # Whether systemd is about to start the JVM again, as after a crash.
    is_restarting: bool = flag()
    # Whether other users of the host can read the environment file or the properties file.
    exposed: bool = flag()
    port: int | None = number()
    running_user: str = text("")
    # The app_folders and adopt_folders of the active slot.
    running_folders: tuple[str, ...] = all_of()
    # The path of one log or data file that the JVM has open, or "". A second JVM would write to the
    # same file, so a deploy then avoids running both slots side by side.
    log_file: str = text("")
    # The path of any one file in /var/lib/APP that is not a log. Such a file shows that the app
    # stores data on disk, which two JVMs running side by side would share.
    state_file: str = text("")
    # The HTTP status of the readiness check; 0 if there was no response.
    answered: int | None = number()
    actuator: str | None = text()
    profile: Profile = fact(_profile)
    sessions_in_memory: int | None = number()
    sets_up_redis: bool = flag()

    def slot(self, state: State) -> SlotFacts:
        """Return the slot that is in the given state; an empty SlotFacts if there is none."""
        return next((each for each in self.slots if each.state == state), SlotFacts())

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
