"""A rollout's terms: the slots as they are, the goal, the steps to it, and their failures."""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field, replace
from itertools import dropwhile
from typing import Literal, TypeVar

from gevent.pool import Group

from roles.agent.slots.names import State
from roles.lb.backends import Backend
from roles.profile import Profile

# A time that is set when its step runs, because the steps before it may take minutes.
AFTER_LINGER = -1
# No plan has "visit" or "return". They stand for the checks between its steps: the requests to the
# site after the cutover, and those of the returning visitors.
Action = Literal[
    "route", "probe", "suspend", "start", "check", "accept", "recheck", "revert", "drain", "stop",
    "watch", "share", "try_move", "move", "assign", "move_out", "visit", "return",
]  # fmt: skip
# How a slot becomes the active one. One that is "running" has the revision already.
Method = Literal["blue-green", "in place", "running", "first"]
# Among the places where a plan loses sessions.
IN_REDIS = "in Redis"

Item = TypeVar("Item")


@dataclass(frozen=True)
class Slot:
    """One of a server's two systemd units; see SlotFacts."""

    server: str
    name: str
    state: State = "empty"
    # Empty if its files have changed.
    revision: str = ""
    profile: Profile = Profile.NONE
    id: str = ""
    port: int = 0
    until: int = 0
    runs: bool = False
    answers: bool = False
    is_suspended: bool = False
    sessions: int | None = 0
    unsaveable: int | None = 0
    unchecked: int = 0
    families: tuple[str, ...] = ()
    prefixes: str = ""
    is_vacant: bool = False
    can_share: bool = False
    reason_to_stay: str = ""
    can_give: bool = False
    can_take: bool = False
    can_export: bool = False
    can_import: bool = False
    redis_obstacle: str = ""
    kilobytes: int = 0
    # It restarts in place for a swap, and its saved sessions move into Redis.
    takes_saved: bool = False
    # The slot restarts in place for a swap, and loads its share of the sessions in Redis.
    loads_exported: bool = False
    is_shared: bool = False
    staying: int = 0
    unmovable: int = 0
    unwatched_since: int = 0

    @property
    def key(self) -> str:
        """Identifies the slot, whatever its state."""
        return f"{self.server} ({self.name})"

    def __str__(self) -> str:
        return self.key

    def loss(self, next_profile: Profile = Profile.NONE) -> int | None:
        """Return how many sessions in memory end if it restarts with a profile, or else stops."""
        if not self.runs or self.profile.in_redis:
            return 0
        if self.is_shared:
            return self.unmovable
        is_saved = self.profile.saves_sessions and next_profile.saves_sessions
        return self.unsaveable if is_saved and self.unsaveable is not None else self.sessions


def keys_of(slots: Iterable[Slot]) -> set[str]:
    return {slot.key for slot in slots}


def listed(slots: Iterable[Slot]) -> str:
    return ", ".join(slot.key for slot in slots)


@dataclass(frozen=True)
class Server:
    """An app server; one that the run skips has no slots."""

    name: str
    host: str
    slots: tuple[Slot, ...] = ()
    # Reasons against a second JVM. A drawback counts only if a restart keeps all sessions.
    obstacle: str = ""
    drawback: str = ""


@dataclass(frozen=True)
class Site:
    """The servers, and each load balancer's backends, at a Unix time."""

    servers: tuple[Server, ...]
    loaded: tuple[tuple[Backend, ...], ...]
    now: int
    sessions_in_redis: int | None = None
    redis_room_kb: int | None = None
    # Why no session can move out of Redis; it continues "because …".
    reason_to_stay_in_redis: str = ""

    @property
    def slots(self) -> list[Slot]:
        return [slot for server in self.servers for slot in server.slots]


@dataclass(frozen=True)
class Goal:
    """The desired state."""

    lock_id: str
    # With only one port, there is no second JVM.
    ports: tuple[int, ...]
    # Each server's revision and session profile. Other servers keep theirs.
    revisions: Mapping[str, tuple[str, Profile]] = field(default_factory=dict)
    # Draining slots keep their revision, move to the active one now if that harms no session, move
    # even if it does, or stop.
    draining: Literal["keep", "move", "force", "stop"] = "keep"
    # The setting `handover`.
    hands_over: bool = True
    # The user has set `linger`, so a release leaves visitors where they are.
    lingers: bool = False
    # The slots whose sessions the active revision has refused in this run.
    staying: frozenset[str] = frozenset()
    # The slots that have refused the step "assign" or "move_out" in this run.
    unassigned: frozenset[str] = frozenset()
    staying_in_redis: frozenset[str] = frozenset()
    # For restarts in place: how many servers at once, and how many must stay in rotation.
    batch: int = 1
    keep: int = 1
    # After the cutover, the previous revision keeps running until the new one has been watched.
    watches: bool = False
    # The new revision migrates the database. If that is "breaking", no other may run meanwhile.
    migrates: Literal["", "compatible", "breaking"] = ""
    # Servers that are ready, but fail the journey.
    failing: frozenset[str] = frozenset()
    # For a patch: the server that stops with its requests held, or is checked afterwards.
    suspends: str = ""
    resumes: str = ""

    def after_refusal(self, action: Action, slots: set[str]) -> "Goal":
        """Return the goal for a plan that does without a step that these slots have refused."""
        if action == "assign":
            return replace(self, unassigned=self.unassigned | slots)
        if action == "move_out":
            return replace(self, staying_in_redis=self.staying_in_redis | slots)
        return replace(self, staying=self.staying | slots)


@dataclass(frozen=True)
class Step:
    """An action on several slots at once, with their next state; or a reload of nginx."""

    action: Action
    slots: tuple[Slot, ...] = ()
    backends: tuple[Backend, ...] = ()
    # The reload waits for open requests.
    drains: bool = False
    is_final: bool = False
    # For a reload: the revision of each active slot.
    revisions: tuple[str, ...] = ()
    # For a start or a stop: the plan does without it if a slot has sessions that it would harm.
    is_optional: bool = False
    # For a step that moves sessions out of Redis: all slots that nginx routes such sessions to.
    owners: tuple[Slot, ...] = ()


@dataclass
class Plan:
    """Steps, and what visitors notice of them."""

    steps: list[Step] = field(default_factory=list)
    # The sessions that end, by where they are; None is an unknown number.
    losses: dict[str, int | None] = field(default_factory=dict)
    # The slots whose visitors wait for a restart.
    held: list[Slot] = field(default_factory=list)
    # The slots that become active.
    methods: dict[Method, list[Slot]] = field(default_factory=dict)
    # The active slots that another revision replaces.
    replaced: list[Slot] = field(default_factory=list)
    # The draining slots that should move to the active revision, but have sessions that can't.
    unmoved: list[Slot] = field(default_factory=list)
    # The slots that must stop although they are still serving requests of the other's visitors.
    cut_off: list[Slot] = field(default_factory=list)
    refusal: str = ""

    @property
    def outline(self) -> tuple[object, ...]:
        """The plan without its numbers of sessions, which change all the time."""
        methods = {(slot.server, name) for name, slots in self.methods.items() for slot in slots}
        return methods, keys_of(self.held), set(self.losses)

    @property
    def changed_servers(self) -> set[str]:
        changing = (
            step for step in self.steps if step.action not in ("probe", "check", "recheck", "watch")
        )
        return {slot.server for step in changing for slot in step.slots}

    @property
    def cutover(self) -> Step | None:
        """The reload that sends visitors to the final slots; later ones only tidy up."""
        return next((step for step in self.steps if step.is_final), None)

    @property
    def emptied(self) -> list[Slot]:
        """The draining slots whose sessions move into Redis, or out of it."""
        return self.slots("move") + self.slots("move_out")

    @property
    def moves_out_of_redis(self) -> bool:
        return any(step.owners for step in self.steps)

    @property
    def standby(self) -> list[Slot]:
        """The slots that run without visitors until the watch ends."""
        after_watch = dropwhile(lambda step: step.action != "watch", self.steps)
        stopped = keys_of(
            slot for step in after_watch if step.action == "stop" for slot in step.slots
        )
        stopped -= keys_of(self.emptied)
        return [slot for slot in self.slots("drain") if slot.key in stopped]

    @property
    def lingering(self) -> list[Slot]:
        """The slots that begin to drain, and keep their visitors."""
        leaving = keys_of(self.standby + self.emptied)
        return [
            slot for slot in self.slots("drain") if slot.key not in leaving and not slot.is_shared
        ]

    def begins_linger(self, route: Step) -> bool:
        """After the cutover, the hosts know when `linger` ends, and nginx must keep that time."""
        return not route.is_final or route is self.cutover

    def slots(self, action: Action) -> list[Slot]:
        return [slot for step in self.steps if step.action == action for slot in step.slots]


@dataclass(frozen=True, repr=False)
class SessionList:
    """The session IDs in Redis, and the test visitors' IDs. `failure` says why a listing failed."""

    ids: frozenset[str] = frozenset()
    test_ids: frozenset[str] = frozenset()
    failure: str = ""


@dataclass(frozen=True)
class Problem:
    """A step's failure on a host."""

    host: str
    reason: str
    lines: tuple[str, ...] = ()
    # The method that may succeed instead: "in place" because of an `obstacle` to a second JVM, or
    # "blue-green" because the release can't load the saved sessions.
    retry_with: Method | None = None
    obstacle: str = ""
    # Why a release stays although its watch has failed.
    stays: str | None = None
    # The host has declined a handover or a stop, and serves as before.
    is_refusal: bool = False
    # The sessions for which a slot that should stop keeps running.
    staying: int = 0


class StepError(Exception):
    """A step has failed on some hosts."""

    def __init__(self, step: Step, problems: list[Problem]) -> None:
        self.step, self.problems = step, problems


def problems_of(work: Callable[[Item], Problem | None], items: Iterable[Item]) -> list[Problem]:
    """Work on all items at the same time."""
    return [problem for problem in Group().map(work, items) if problem]
