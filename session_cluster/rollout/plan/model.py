"""The planner's data model: the site's current state, the goal, the steps, and their failures."""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import KW_ONLY, dataclass, field, replace
from enum import Enum, StrEnum
from itertools import dropwhile
from typing import Literal, NamedTuple, TypeVar

from gevent.pool import Group

from roles.agent.limits import DEFAULT_SESSION_SECONDS
from roles.agent.slots.names import State
from roles.agent.slots.reasons import Code
from roles.lb.backends import Backend
from roles.profile import Profile
from session_cluster.rollout.plan.actions import Action, Trait

# Placeholder for the time at which `linger` ends. The runner fills in the time when the step runs,
# because the earlier steps may take minutes.
AFTER_LINGER = -1

Item = TypeVar("Item")


class Method(StrEnum):
    """How a slot becomes active. The values are the plan's words."""

    BLUE_GREEN = "blue-green"
    IN_PLACE = "in place"
    RUNNING = "already running"
    # The server has no active slot yet.
    FIRST = "first"


class Where(Enum):
    """The kinds of places in which sessions end, with the plan's words for them."""

    REDIS = "in Redis"
    SLOT = "on {slot}"
    HOST = "on {host}"
    LINGERING_HOST = "on {host} when linger ends"
    OLD_APP = "in {app}"
    # Without `adopt_apps`, nginx can't keep routing existing visitors to the old site's JVMs.
    UNLISTED_APP = "in the old app, which adopt_apps doesn't name"


class Place(NamedTuple):
    """Where sessions end. `name` is that of the slot, host or old app."""

    kind: Where
    name: str = ""

    def __str__(self) -> str:
        return self.kind.value.format(slot=self.name, host=self.name, app=self.name)


IN_REDIS = Place(Where.REDIS)


@dataclass(frozen=True)
class Abilities:
    """The ways in which a slot's JVM can move sessions."""

    can_share: bool = False
    can_give: bool = False
    can_take: bool = False
    can_import: bool = False


@dataclass(frozen=True)
class Sessions:
    """The sessions in a slot's memory, and what keeps them from being saved or moved."""

    count: int | None = 0
    unsaveable: int | None = 0
    unchecked: int = 0
    reason_to_stay: str = ""
    staying: int = 0
    unmovable: int = 0
    are_on_disk: bool = False
    are_outside: bool = False
    are_hidden: bool = False
    with_tokens: int = 0


@dataclass(frozen=True)
class RedisFitness:
    """What the inspection before a swap to `clustered` has found out about a slot's sessions."""

    fault: str = ""
    is_doubtful: bool = False
    obstacle: str = ""
    is_tested: bool = False
    kilobytes: int = 0


@dataclass(frozen=True)
class Slot:
    """A slot as the planner sees it.

    `SlotFacts` in roles/app/facts.py documents most of the fields, including the grouped ones.
    """

    server: str
    name: str
    _: KW_ONLY
    state: State = "empty"
    # The slot's revision, or "" to make the planner treat the slot as outdated. For example, a slot
    # with the desired revision gets "" if someone has edited its environment file on the host.
    revision: str = ""
    profile: Profile = Profile.NONE
    id: str = ""
    port: int = 0
    cookie: str = ""
    until: int = 0
    runs: bool = False
    # A JVM that listens but doesn't answer may only be busy, so it still counts as having sessions.
    listens: bool = False
    answers: bool = False
    is_suspended: bool = False
    families: tuple[str, ...] = ()
    prefixes: str = ""
    is_vacant: bool = False
    is_shared: bool = False
    is_bypassed: bool = False
    abilities: Abilities = Abilities()
    sessions: Sessions = Sessions()
    redis_fitness: RedisFitness = RedisFitness()
    # Whether a restart in place changes this slot to `clustered`. The old JVM saves its sessions to
    # disk, and the new JVM moves them into Redis.
    takes_saved: bool = False
    # Whether a restart in place changes this slot to `sticky`. The new JVM loads its share of the
    # sessions from Redis.
    loads_exported: bool = False
    # In a step that moves the slot's sessions: whether those that can't move end, instead of
    # keeping all the others from moving.
    ends_unmovable: bool = False
    unwatched_since: int = 0
    session_seconds: int = DEFAULT_SESSION_SECONDS

    @property
    def key(self) -> str:
        """An identifier such as "app1 (blue)", which is the same in every state of the slot."""
        return f"{self.server} ({self.name})"

    def __str__(self) -> str:
        return self.key

    @property
    def place(self) -> Place:
        return Place(Where.SLOT, self.key)

    def running(self) -> "Slot":
        """Return the slot as it is after a start. An empty slot has nothing to start."""
        runs = self.state != "empty"
        return replace(self, is_suspended=False, runs=runs, listens=runs, answers=runs)

    def receiving(self) -> "Slot":
        """Return the slot as it is after sessions have moved into its memory.

        A cookie of the app's own hides the sessions only until Tomcat has one.
        """
        is_revealed = self.sessions.are_hidden and self.abilities.can_share
        return replace(self, sessions=Sessions()) if is_revealed else self

    def with_session_count(self, count: int) -> "Slot":
        return replace(self, sessions=replace(self.sessions, count=count))

    def loss(self, next_profile: Profile = Profile.NONE) -> int | None:
        """Return how many in-memory sessions end if the slot restarts with `next_profile`.

        Without `next_profile`, count the sessions that end if the slot stops. None means unknown.
        """
        if self.sessions.are_on_disk:
            return 0 if next_profile.saves_sessions else None
        if not self.runs or self.profile.in_redis:
            return 0
        if self.is_shared:
            return max(self.sessions.unmovable, self.sessions.unsaveable or 0)
        is_saved = self.profile.saves_sessions and next_profile.saves_sessions
        unsaveable = self.sessions.unsaveable
        if not is_saved or unsaveable is None:
            return self.sessions.count
        # A session that comes back without its OAuth2 tokens counts as lost.
        return max(unsaveable, self.sessions.with_tokens)


def keys_of(slots: Iterable[Slot]) -> set[str]:
    return {slot.key for slot in slots}


def listed(slots: Iterable[Slot]) -> str:
    return ", ".join(slot.key for slot in slots)


@dataclass(frozen=True)
class Server:
    """An app server. `slots` is empty if the command skips the server."""

    name: str
    host: str
    _: KW_ONLY
    slots: tuple[Slot, ...] = ()
    # The reason why the server cannot run a second JVM, or "".
    obstacle: str = ""
    # The reason why a second JVM is possible but undesirable, or "". If there is a drawback, the
    # planner prefers a restart in place, provided that the restart keeps all sessions.
    drawback: str = ""
    # Whether the run restarts the server in place if a second JVM turns out to be impossible.
    may_fall_back: bool = False
    # How many more seconds Redis may have the copies of sessions that a failed swap has left there.
    copies_last: int = 0


@dataclass(frozen=True)
class Site:
    """The site at the Unix time `now`. `loaded` holds each load balancer's nginx backends."""

    servers: tuple[Server, ...]
    loaded: tuple[tuple[Backend, ...], ...]
    now: int
    _: KW_ONLY
    sessions_in_redis: int | None = None
    redis_room_kb: int | None = None
    # Why no session can move out of Redis, or "". Messages print this text after "because".
    reason_to_stay_in_redis: str = ""
    # Whether a visitor with a session in Redis may also have a cookie that leads to another server.
    may_have_outdated_cookies: bool = False
    # The slot IDs within the IDs of the sessions in Redis. Those sessions began in memory.
    slots_named_in_redis: frozenset[str] = frozenset()
    # The servers that have left the inventory, and at which nginx reaches no JVM.
    dead_hosts: frozenset[str] = frozenset()
    # Whether the command skips all Redis hosts.
    skips_redis: bool = False

    @property
    def slots(self) -> list[Slot]:
        return [slot for server in self.servers for slot in server.slots]

    @property
    def backends(self) -> list[Backend]:
        return [backend for backends in self.loaded for backend in backends]

    @property
    def removed_backends(self) -> list[Backend]:
        """The backends of servers that are no longer in the inventory."""
        hosts = {server.host for server in self.servers}
        return [backend for backend in self.backends if backend.host not in hosts]

    @property
    def present_hosts(self) -> set[str]:
        """The hosts of the servers that are in the inventory, and aren't skipped."""
        return {server.host for server in self.servers if server.slots}


@dataclass(frozen=True)
class Goal:
    """The desired state."""

    lock_id: str
    # The ports for the slots. With only one port, a server can't run a second JVM.
    ports: tuple[int, ...]
    _: KW_ONLY
    # The desired revision and session profile, by server. Unlisted servers keep what they run.
    revisions: Mapping[str, tuple[str, Profile]] = field(default_factory=dict)
    # What happens to a draining slot that still serves visitors with another revision:
    # - "keep": the slot may go on draining with that revision.
    # - "move": the slot hands its sessions over to the active slot, or restarts with the active
    #   revision. Neither happens if it could lose or damage a session.
    # - "force": like "move", but the sessions that can't move end.
    # - "stop": like "force", and a slot stops unless only a restart can keep its sessions.
    draining: Literal["keep", "move", "force", "stop"] = "keep"
    # The revisions that a rollback takes back. Their slots are treated as with "force".
    withdrawn: frozenset[str] = frozenset()
    # True with the setting `allow_session_loss`, and in a rollback or a recovery.
    may_end_sessions: bool = False
    # The setting `handover`: whether sessions may move between running JVMs, or to and from Redis.
    hands_over: bool = True
    # Whether the user has set `linger`. If so, a deploy leaves existing sessions on the old slot.
    lingers: bool = False
    # The keys of the slots on which an attempt to move the sessions has failed during this command.
    # A new plan doesn't repeat the attempt.
    staying: frozenset[str] = frozenset()
    # The keys of the slots in `staying` whose sessions wouldn't work after a restart either.
    incompatible: frozenset[str] = frozenset()
    # The keys of the slots whose move has stopped because Redis has failed. The JVMs resume it.
    awaiting_redis: frozenset[str] = frozenset()
    # The keys of the slots whose handover has gone on without some of their sessions.
    partly_moved: frozenset[str] = frozenset()
    # Whether the journey may show that a login from the old JVM works on the new one.
    tries_logins: bool = False
    # The keys of the slots for which this command has failed to show that. If the login itself has
    # failed on the new JVM, the slot is also in `staying`.
    unproven: frozenset[str] = frozenset()
    # The keys of the slots on which the step "assign" has failed during this command. That step
    # divides the sessions in Redis among the servers, before the sessions move into memory.
    unassigned: frozenset[str] = frozenset()
    # The keys of the slots on which the step "move_out" has failed during this command. That step
    # moves the sessions from Redis into memory.
    staying_in_redis: frozenset[str] = frozenset()
    # For restarts in place: how many servers restart at once, and how many must stay in rotation.
    batch: int = 1
    keep: int = 1
    # Whether the cutover is followed by a watch, which monitors the new revision for errors. The
    # previous revision keeps running until the watch ends.
    watches: bool = False
    # How the new revision migrates the database. No other revision may run during a "breaking"
    # migration.
    migrates: Literal["", "compatible", "breaking"] = ""
    # The servers that report readiness, but fail the journey or have only the failed release.
    failing: frozenset[str] = frozenset()
    # For a swap to `clustered`: false if the release is known to use Java's serialization for
    # Redis. Otherwise only its running JVM can tell whether a `RedisFitness.fault` matters.
    may_have_own_serializer: bool = False
    # Whether a rollback changes only settings, so that the restored app creates the same kinds of
    # object as the live sessions contain.
    restores_same_release: bool = False
    # For the command `patch`, which updates a host's packages. `suspends` names the server whose
    # app stops for the update, and `resumes` names the server to check afterwards.
    suspends: str = ""
    resumes: str = ""

    @property
    def moves_sessions_in_swap(self) -> bool:
        """Whether a swap moves the sessions. With `linger`, a deploy lets them drain instead."""
        return self.hands_over and not (self.lingers and self.draining == "keep")

    def evicts(self, slot: Slot) -> bool:
        """Return whether a slot's visitors must leave its revision, even if sessions end."""
        return self.draining in ("force", "stop") or slot.revision in self.withdrawn

    def after_refusal(self, action: Action, slots: set[str]) -> "Goal":
        """Return a new goal after `slots` have refused `action`, so that no plan retries it."""
        if action is Action.ASSIGN:
            return replace(self, unassigned=self.unassigned | slots)
        if action in (Action.TRY_LOGIN, Action.STAND_BY):
            return replace(self, unproven=self.unproven | slots)
        if action is Action.MOVE_OUT:
            return replace(self, staying_in_redis=self.staying_in_redis | slots)
        return replace(self, staying=self.staying | slots)


@dataclass(frozen=True)
class Step:
    """An nginx reload, or an action on several slots at once. `slots` holds their next state."""

    action: Action
    slots: tuple[Slot, ...] = ()
    _: KW_ONLY
    backends: tuple[Backend, ...] = ()
    # For a reload: whether to wait for open requests to finish.
    drains: bool = False
    is_final: bool = False
    # For a reload: the revision of each active slot.
    revisions: tuple[str, ...] = ()
    # Whether the step may cut visitors off from sessions that no host can count, such as those on a
    # removed or skipped server.
    strands_sessions: bool = False
    # For a start or a stop: whether to skip any slot on which the step would lose session data. A
    # skipped slot keeps running.
    is_optional: bool = False
    # For a step that moves sessions out of Redis: the slots that serve visitors, on all servers.
    # Each session must move to the server that nginx picks for the session's ID. The kit uses this
    # list to predict nginx's choice.
    owners: tuple[Slot, ...] = ()
    # Whether this step or an earlier one cuts visitors off from their sessions in Redis.
    cuts_off_redis: bool = False


@dataclass
class Plan:
    """The steps of a rollout, and their effects on visitors."""

    steps: list[Step] = field(default_factory=list)
    _: KW_ONLY
    # The number of sessions that end in each place. None means that the number is unknown.
    losses: dict[Place, int | None] = field(default_factory=dict)
    # Whether the sessions in Redis end, including any that begin after the plan was made.
    gives_up_redis: bool = False
    # The slots that restart while nginx holds their requests.
    held: list[Slot] = field(default_factory=list)
    # The slots that become active, grouped by how they do so.
    methods: dict[Method, list[Slot]] = field(default_factory=dict)
    # The active slots that another revision replaces.
    replaced: list[Slot] = field(default_factory=list)
    # The draining slots that are due to restart with the active revision, but are left running
    # because their sessions might not survive the restart.
    unmoved: list[Slot] = field(default_factory=list)
    # The draining slots that must stop although they have not yet handed all their sessions over to
    # the active slot.
    cut_off: list[Slot] = field(default_factory=list)
    # The slots whose sessions move one by one. A session that turns out not to move ends.
    evicted: list[Slot] = field(default_factory=list)
    # The slots with in-memory sessions that a slot with sessions in Redis replaces.
    swapping: list[Slot] = field(default_factory=list)
    # Why Java's serialization can't store their sessions in Redis, or "". If that is only a lost
    # value and the user has turned the handover off, `accepted_loss` has the reason instead.
    redis_fault: str = ""
    accepted_loss: str = ""
    # The states from which a rollback may start: the site after each batch and after the cutover.
    rollback_points: list[Site] = field(default_factory=list)
    refusal: str = ""

    @property
    def outline(self) -> tuple[object, ...]:
        """A summary for comparing plans. It omits the session counts, which change constantly."""
        methods = {(slot.server, name) for name, slots in self.methods.items() for slot in slots}
        return methods, keys_of(self.held), set(self.losses)

    @property
    def changed_servers(self) -> set[str]:
        changing = (step for step in self.steps if not step.action.has(Trait.READS))
        return {slot.server for step in changing for slot in step.slots}

    @property
    def cutover(self) -> Step | None:
        """The nginx reload that completes the switch to the desired revision.

        This is the first step with `is_final`. The clean-up reloads that follow also have the flag.
        """
        return next((step for step in self.steps if step.is_final), None)

    @property
    def emptied(self) -> list[Slot]:
        """The draining slots whose sessions move into Redis, or out of it."""
        return self.slots(Action.MOVE) + self.slots(Action.MOVE_OUT)

    @property
    def moves_out_of_redis(self) -> bool:
        return any(step.owners for step in self.steps)

    @property
    def mixes_releases(self) -> bool:
        """Whether nginx sends visitors to updated servers while others have yet to restart."""
        later = dropwhile(lambda step: step.action is not Action.ACCEPT, self.steps)
        after_reload = dropwhile(lambda step: step.action is not Action.ROUTE, later)
        return any(
            step.action is Action.START and step.slots[0].state == "active" for step in after_reload
        )

    @property
    def standby(self) -> list[Slot]:
        """The replaced slots that keep running until the watch ends, in case of a rollback."""
        after_watch = dropwhile(lambda step: step.action is not Action.WATCH, self.steps)
        stopped = keys_of(
            slot for step in after_watch if step.action is Action.STOP for slot in step.slots
        )
        stopped -= keys_of(self.emptied)
        return [slot for slot in self.slots(Action.DRAIN) if slot.key in stopped]

    @property
    def lingering(self) -> list[Slot]:
        """The slots that begin to drain, and keep their visitors."""
        leaving = keys_of(self.standby + self.emptied)
        return [
            slot
            for slot in self.slots(Action.DRAIN)
            if slot.key not in leaving and not (slot.is_shared or slot.is_bypassed)
        ]

    def begins_linger(self, route: Step) -> bool:
        """Return whether to compute a new drain deadline (now + `linger`) for the reload `route`.

        `linger` counts from the cutover. An earlier nginx reload may already need a deadline, so it
        gets a provisional value. The cutover sets the final deadline, which the app servers also
        receive. Later reloads reuse the final deadline, so that nginx and the app servers agree.
        """
        return not route.is_final or route is self.cutover

    def may_leave_redis_in(self, step: Step) -> bool:
        """Return whether a step may cut visitors off from the sessions that end in Redis."""
        is_lasting = step.is_final or step.action in (Action.ACCEPT, Action.STOP)
        return self.gives_up_redis and (is_lasting or step.cuts_off_redis)

    def slots(self, action: Action) -> list[Slot]:
        return [slot for step in self.steps if step.action == action for slot in step.slots]


@dataclass(frozen=True, repr=False)
class SessionList:
    """The IDs of the sessions in Redis.

    `test_ids` are the IDs of the sessions that the kit's test visitors have created. If the
    sessions could not be listed, `failure` is the reason.
    """

    ids: frozenset[str] = frozenset()
    test_ids: frozenset[str] = frozenset()
    failure: str = ""


@dataclass(frozen=True)
class Problem:
    """A step's failure on a host."""

    host: str
    reason: str
    _: KW_ONLY
    lines: tuple[str, ...] = ()
    # The method with which a retry may succeed:
    # - IN_PLACE if the server can't use a second JVM. `obstacle` is then the reason.
    # - BLUE_GREEN if the new release can't load the sessions that the old JVM has saved.
    retry_with: Method | None = None
    obstacle: str = ""
    # The reason not to roll the release back despite this failure.
    stays: str | None = None
    # Whether the problem is merely a refusal to move sessions or to stop a slot. After a refusal,
    # the host serves as before.
    is_refusal: bool = False
    # Whether the refusal is about an attribute that the app's serializer can't store in Redis.
    breaks_new_visitors: bool = False
    # Whether the refusal is about a login that only the old JVM accepts.
    ends_logins: bool = False
    # For a declined stop: the number of sessions that are still on the slot.
    staying: int = 0
    code: Code = Code.OTHER


class BrokenCopyError(Exception):
    """A test session has been copied to the active JVM, but doesn't work there."""


class StepError(Exception):
    """A step has failed on some hosts."""

    def __init__(self, step: Step, problems: list[Problem]) -> None:
        self.step, self.problems = step, problems


def problems_of(work: Callable[[Item], Problem | None], items: Iterable[Item]) -> list[Problem]:
    """Call `work` on all items concurrently, and return the problems that it reports."""
    return [problem for problem in Group().map(work, items) if problem]
