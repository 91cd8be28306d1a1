"""The planner's input and output."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Literal

from roles.agent.slots.names import State
from roles.lb.backends import Backend

# A time that is set when its step runs, because the steps before it may take minutes.
AFTER_LINGER = -1
# No plan has "visit": it stands for the requests to the site that follow the cutover.
Action = Literal[
    "route", "probe", "suspend", "start", "check", "accept", "recheck", "revert", "drain", "stop",
    "watch", "share", "visit",
]  # fmt: skip


@dataclass(frozen=True)
class Slot:
    """One of a server's two systemd units; see SlotFacts."""

    server: str
    name: str
    state: State = "empty"
    # Empty if its files have changed.
    revision: str = ""
    store: str = ""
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
    is_vacant: bool = False
    can_share: bool = False
    reason_to_stay: str = ""
    is_shared: bool = False
    staying: int = 0
    unmovable: int = 0
    unwatched_since: int = 0

    def __str__(self) -> str:
        return f"{self.server} ({self.name})"

    def loss(self, store: str = "") -> int | None:
        """Return how many sessions in memory end if it restarts with a store, or else stops."""
        if not self.runs or self.store == "clustered":
            return 0
        if self.is_shared:
            return self.unmovable
        is_saved = store == self.store == "sticky" and self.unsaveable is not None
        return self.unsaveable if is_saved else self.sessions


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


@dataclass(frozen=True)
class Goal:
    """The desired state; `run` is the ID of the deploy lock."""

    run: str
    # With only one port, there is no second JVM.
    ports: tuple[int, ...]
    # Each server's revision and session store. Other servers keep theirs.
    revisions: Mapping[str, tuple[str, str]] = field(default_factory=dict)
    # Draining slots keep their revision, move to the active one now if that harms no session, move
    # even if it does, or stop.
    draining: Literal["keep", "move", "force", "stop"] = "keep"
    # The setting `handover`.
    hands_over: bool = True
    # The user has set `linger`, so a release leaves visitors where they are.
    lingers: bool = False
    # The slots whose sessions the active revision has refused in this run.
    staying: frozenset[str] = frozenset()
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


@dataclass
class Plan:
    """Steps, and what visitors notice of them."""

    steps: list[Step] = field(default_factory=list)
    # The sessions that end, by where they are; None is an unknown number.
    losses: dict[str, int | None] = field(default_factory=dict)
    # The slots whose visitors wait for a restart.
    held: list[Slot] = field(default_factory=list)
    # The slots that become active, by "blue-green", "in place", "running" or "first".
    methods: dict[str, list[Slot]] = field(default_factory=dict)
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
        return methods, set(map(str, self.held)), set(self.losses)

    @property
    def changed_servers(self) -> set[str]:
        changing = (
            step for step in self.steps if step.action not in ("probe", "check", "recheck", "watch")
        )
        return {slot.server for step in changing for slot in step.slots}

    @property
    def standby(self) -> list[Slot]:
        """The slots that run without visitors until the watch ends."""
        last = self.steps[-1].slots if self.steps and self.steps[-1].action == "stop" else ()
        stopped = set(map(str, last))
        return [slot for slot in self.slots("drain") if str(slot) in stopped]

    @property
    def lingering(self) -> list[Slot]:
        """The slots that begin to drain, and keep their visitors."""
        standby = self.standby
        return [slot for slot in self.slots("drain") if slot not in standby and not slot.is_shared]

    def slots(self, action: Action) -> list[Slot]:
        return [slot for step in self.steps if step.action == action for slot in step.slots]
