"""The facts about an app server's slots, releases and revisions, as queries/app_facts.py replies.

A field is None if the thing it describes doesn't exist yet.
"""

from dataclasses import dataclass, field

from roles.agent.slots.accounts import Account
from roles.agent.slots.names import SLOTS, State
from roles.agent.slots.reported import ReportedProperties
from roles.agent.slots.schema_drops import ReportedDrop
from roles.agent.slots.session_store import SessionStore
from roles.profile import Profile


@dataclass(frozen=True)
class Revision:
    """A release and its settings that passed the health checks, as stored on a server.

    `fingerprint` is a checksum of the environment file, the Spring properties, the systemd unit and
    the release's name.
    """

    name: str
    release: str
    fingerprint: str
    profile: Profile


@dataclass(frozen=True, kw_only=True)
class SlotFacts:
    """Facts about a slot, which is one of the app server's two JVM instances, blue or green."""

    name: str = ""
    state: State = "empty"
    revision: str = ""
    release: str = ""
    profile: Profile = Profile.NONE
    # The slot's ID, such as 3fa85f6457. The JVM appends it to the IDs of new in-memory sessions, so
    # that nginx can route their requests to this slot.
    id: str = ""
    # A comma-separated list of families. A family is the first six characters of a slot ID.
    # For example, this slot takes over the sessions of the slot 9b1c2d0e4f. Their IDs still end
    # with 9b1c2d0e4f. Listing the family 9b1c2d makes nginx route those sessions to this slot.
    families: str = ""
    # This slot's share of the sessions that move from Redis into memory. For example, "0123" means
    # the sessions whose IDs start with 0, 1, 2 or 3.
    prefixes: str = ""
    port: int = 0
    # The name of the session cookie, if the slot's JVM has reported it.
    cookie: str = ""
    # The Unix time at which the slot's drain time ends, or 0 if no deadline is set. At that time,
    # the kit's supervisor service on the host may restart the slot with the active revision.
    until: int = 0
    # Whether the supervisor service has handled the expired deadline `until`, with or without
    # restarting the slot.
    is_past: bool = False
    # Whether a restart of the slot has begun, but not finished.
    is_suspended: bool = False
    # The release that runs in the slot, but has not yet passed the health checks.
    candidate: str | None = None
    process: int = 0
    # A unique name of the JVM that has the slot's sessions, or during a restart has saved them.
    jvm: str = ""
    listens: bool = False
    # Whether sessions wait on disk for a JVM that is starting, or that systemd will start again.
    has_sessions_to_load: bool = False
    # Whether sessions from before a reboot or a manual stop wait on disk. They outlast a failed
    # start, and a restart in place takes them along.
    has_sessions_to_resume: bool = False
    fingerprint: str = ""
    # Whether the JVM was started from the files that are installed now.
    is_fresh: bool = False
    # The JVM's memory use in MB: now, and right after its start.
    mb: int = 0
    start_mb: int = 0
    # The running JVM's limits: the options for its heap, and the time for its stop.
    heap_options: str = ""
    stop_seconds: int = 0
    reported: ReportedProperties = field(default_factory=ReportedProperties)
    # Where in Redis the slot stores its sessions; None if it doesn't store them in Redis.
    session_store: SessionStore | None = None
    # The checksum of the slot's password for the kit's own Redis; "" if the slot has none.
    redis_password_sum: str = ""
    # The number of sessions in the JVM's memory, and how many of them a restart would lose. None
    # means unknown.
    sessions: int | None = None
    unsaveable: int | None = None
    # How many of them may have OAuth2 tokens in the JVM's memory, which a restart loses.
    with_tokens: int = 0
    # Whether a `sticky` JVM has its sessions in a store of its own, as with Spring Session JDBC.
    stores_outside: bool = False
    # Whether the app may keep sessions elsewhere than in Tomcat. `sessions` is then 0 or None.
    hides_sessions: bool = False
    # Whether the slot is draining, but its visitors use the active slot without a move of sessions.
    is_bypassed: bool = False
    # Why a draining slot won't restart with the active revision at the time `until`, or "".
    reason_to_keep_release: str = ""
    # Whether `unsaveable` is unknown until the kit requests an inspection. In an inspection, the
    # JVM tries to serialize a sample of its sessions.
    needs_inspection: bool = False
    # The number of sessions that could not be inspected, such as busy or very large ones.
    unchecked: int = 0
    # Whether the slot is draining, and only the kit's test visitors still have sessions in it.
    is_vacant: bool = False
    # Whether the JVM supports a handover, which moves in-memory sessions to the new JVM.
    can_share: bool = False
    # Why the slot's sessions would not work in another JVM; "" if no reason is known.
    reason_to_stay: str = ""
    # For a swap (a change of the session profile): whether the JVM can send its in-memory sessions
    # into Redis, whether it can move sessions into and out of Redis for another JVM, and whether it
    # can import them into its memory.
    can_give: bool = False
    can_take: bool = False
    can_import: bool = False
    # Whether the JVM's library is too old to get orders.
    is_outdated: bool = False
    # The scheduled jobs that the JVM's library can't lock against the server's other JVM.
    unlocked_jobs: tuple[str, ...] = ()
    # The path and domain of Spring Session's cookie, as in Set-Cookie; "" if the JVM reports none.
    cookie_scope: str = ""
    # Whether the library has looked for drops of the schema, and the accepted ones that it found.
    is_guarded: bool = False
    drops: tuple[ReportedDrop, ...] = ()
    # The next four facts are set only by the inspection before a swap to Redis.
    # Why Java's serialization can't store an attribute in Redis, so that new visitors would fail.
    redis_fault: str = ""
    # Whether that fault is only a lost value, which may be a cache that the app refills.
    is_fault_doubtful: bool = False
    # Why the existing sessions can't move into Redis: the fault, or for example a shared object.
    redis_obstacle: str = ""
    is_tested_for_redis: bool = False
    # The total size of the sessions, according to an inspection.
    kilobytes: int = 0
    # Whether a handover is in progress, during which both slots can serve every session.
    is_shared: bool = False
    # The number of sessions that this slot failed to move to the new JVM at the end of a handover.
    staying: int = 0
    # Equal to `staying` if the handover has reported a problem, such as a session that the new JVM
    # can't load. Otherwise 0, because the sessions can still move once their open requests finish.
    unmovable: int = 0
    # How many sessions were lost when the supervisor service restarted or stopped the slot: a
    # number or "unknown". The value is cleared when the next revision passes its health checks.
    lost: str | None = None


@dataclass(frozen=True, kw_only=True)
class ReleaseFacts:
    """The releases on a server."""

    installed: tuple[str, ...] = ()
    # The version of each installed release whose JAR has one.
    versions: dict[str, str] = field(default_factory=dict)
    # The releases whose files are intact. Only the running release and the desired release (the one
    # being deployed) are checked.
    whole: tuple[str, ...] = ()
    # The checksums of the dependency JARs in the running release. The server already has these
    # JARs, so the upload of a new release can omit them. Empty if the desired release is installed.
    libraries: tuple[str, ...] = ()


@dataclass(frozen=True, kw_only=True)
class RevisionFacts:
    """The revisions that a server has stored."""

    # The fingerprint of the revision that last passed the health checks.
    healthy: str | None = None
    # The name of the revision that last passed the health checks.
    revision: str | None = None
    previous: str | None = None
    # Whether a command such as `deploy` has updated this server, but has not finished. The command
    # is either still running or was interrupted.
    moved: bool = False
    # The Unix time of that update.
    moved_at: int = 0
    # Whether that update has changed the app's list of database migrations.
    has_migrated: bool = False
    revisions: tuple[Revision, ...] = ()
    # The revisions for which the server has stored a list of database migrations.
    with_migrations: tuple[str, ...] = ()
    # The Flyway and Liquibase locations that the running app has reported.
    locations: tuple[str, ...] = ()
    # The version of the static files (the setting static_folder) that belongs to each revision.
    static_of: dict[str, str] = field(default_factory=dict)
    # The name of the session cookie, by revision, if the revision's JVM has reported it.
    cookie_of: dict[str, str] = field(default_factory=dict)
    # Where in Redis each revision stores its sessions.
    session_store_of: dict[str, SessionStore] = field(default_factory=dict)
    # The revisions that use the Redis that the kit manages, rather than an external one.
    with_own_redis: tuple[str, ...] = ()
    # The value of REDIS_DATA, for each revision that keeps its own data in Redis.
    redis_data_of: dict[str, str] = field(default_factory=dict)
    # The path of each revision's Java executable, if that executable no longer exists.
    missing_java: dict[str, str] = field(default_factory=dict)
    history: tuple[str, ...] = ()
    rolled_back: tuple[str, ...] = ()


@dataclass(frozen=True, kw_only=True)
class ActiveSlotFacts:
    """Further facts about the active slot."""

    release: str | None = None
    fingerprint: str | None = None
    # Whether its JVM runs.
    active: bool = False
    # Whether systemd is about to start the JVM again, as after a crash.
    is_restarting: bool = False
    # Whether other users of the host can read the environment file or the properties file.
    exposed: bool = False
    port: int | None = None
    running_user: str = ""
    # The app_folders and adopt_folders of the active slot.
    running_folders: tuple[str, ...] = ()
    # A file of an embedded database, or another that the JVM holds as a database would; or "".
    database_file: str = ""
    # A log file that the JVM has open, and that a second JVM would write and rotate too; or "".
    log_file: str = ""
    # The HTTP status of the readiness check; 0 if there was no response.
    answered: int | None = None
    profile: Profile = Profile.NONE
    sessions_in_memory: int | None = None
    sets_up_redis: bool = False


@dataclass(frozen=True, kw_only=True)
class DeployedApp(ReleaseFacts, RevisionFacts, ActiveSlotFacts):
    """All that the agent reports about an app server."""

    slots: tuple[SlotFacts, ...] = tuple(SlotFacts(name=name) for name in SLOTS)
    # The JVMs' problems that the operator must fix, but that don't affect visitors yet.
    slot_warnings: tuple[str, ...] = ()
    # Whether the JVMs have an order to move sessions in a swap, or to forward their requests.
    has_move_order: bool = False
    # Whether a deploy has marked the host as the site's only app server.
    is_only_server: bool = False
    # The Redis hosts to which a slot connects without TLS, with IPv6 addresses in brackets.
    redis_in_clear: tuple[str, ...] = ()
    accounts: tuple[Account, ...] = ()
    # How many seconds ago a failed swap in place has left copies of sessions in Redis, if it has.
    age_of_copies: int | None = None
    # Whether the last attempt to start a second JVM next to the first has succeeded.
    runs_side_by_side: bool = False
    # The checksum of the files that both slots use.
    shared_by_slots: str | None = None

    def slot(self, state: State) -> SlotFacts:
        """Return the slot that is in the given state; an empty SlotFacts if there is none."""
        return next((each for each in self.slots if each.state == state), SlotFacts())
