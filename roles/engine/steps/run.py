"""The base classes of a run, which is one execution of a command.

The code in roles/engine uses `LockedRun`. Each role, such as the load balancer or Redis, uses
`RoleRun`. The concrete subclass is in session_cluster/shared/run/run.py.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Generic, TypeVar

from pyinfra.api import Host, Inventory
from pyinfra.api.state import StateStage

from roles.engine.command import Command
from roles.engine.declared_script import Script
from roles.engine.member import Member
from roles.engine.paths import EnginePaths
from roles.engine.scripts import ScriptResult, run_script
from roles.engine.setting_types import RoleSettings
from roles.engine.steps.interruption import INTERRUPTED
from roles.engine.steps.lock import FoundLock, Lease, Lock

# Names of log record attributes, which are set with `extra=`. `PLAN` marks a line of the plan (the
# list of intended changes). `MEASURED` marks the summary of measurements at the end of a run.
PLAN, MEASURED = "plan", "measured"
# The terminal output divides a long step into phases, and prints a line for each finished phase.
# A step reports its progress by logging a message with one of these arguments:
#   extra={PHASE: "Some title"}   begins a phase with that title
#   extra={PHASE: ""}             continues the current phase
#   extra={PHASE: FAILED}         ends the current phase as failed
PHASE, FAILED = "phase", "failed"


class Hosts:
    """The hosts of an inventory that a command works with."""

    def __init__(self, inventory: Inventory, members: Sequence[Member], paths: EnginePaths) -> None:
        self.inventory, self.members, self.paths = inventory, members, paths

    def host(self, member: Member) -> Host:
        return self.inventory.get_host(member.name)

    @property
    def stage(self) -> StateStage:
        """pyinfra's current stage, such as Execute. The hosts' facts are cached per stage."""
        return self.inventory.state.current_stage

    def ask(
        self,
        member: Member,
        script: Script,
        variables: Mapping[str, str] | None = None,
        timeout: int | None = None,
    ) -> ScriptResult:
        """Run a script that changes nothing and needs no lock."""
        supplied = {**self.paths.variables, **(variables or {})}
        return run_script(self.host(member), script, supplied, timeout)


@dataclass(frozen=True)
class Failure:
    """Why a run stopped: the host, what failed, and a short reason."""

    host: str
    what: str
    reason: str


@dataclass(frozen=True)
class Outcome:
    """How a run ended."""

    lock: Lock
    failure: str | None
    changed_or_failed: bool

    @property
    def is_interrupted(self) -> bool:
        return self.failure == INTERRUPTED


class LockedRun(Hosts, ABC):
    """A run that changes hosts while it holds their deploy locks.

    `lock_wait` is how long to wait for a lock that another run holds, in seconds.
    """

    command: Command
    lock_wait: int
    failure: Failure | None = None

    def __init__(self, inventory: Inventory, members: Sequence[Member], paths: EnginePaths) -> None:
        super().__init__(inventory, members, paths)
        self.lease = Lease()
        # Called when the run has its first lock, and when it ends for any reason.
        self.at_begin: list[Callable[[], object]] = []
        self.at_end: list[Callable[[Outcome], None]] = []

    @property
    @abstractmethod
    def description(self) -> str:
        """The description in the lock file, which users see when they wait for this run."""

    @abstractmethod
    def found_lock(self, member: Member) -> FoundLock:
        """Return the state of a host's deploy lock at the time when its facts were read.

        Raises RefusedError if the kit can't use the host.
        """

    @abstractmethod
    def was_interrupted(self, member: Member) -> bool:
        """Return whether an interrupted run left something on a host that must be cleaned up."""

    @abstractmethod
    def forget(self, member: Member) -> None:
        """Discard a host's cached facts, so that they are read again on the next use."""

    @abstractmethod
    def audit(self, has_succeeded: bool) -> Mapping[str, object]:
        """Return what the run changed, for the audit log."""


Settings = TypeVar("Settings", bound=RoleSettings, covariant=True)
Facts = TypeVar("Facts", covariant=True)


class RoleRun(LockedRun, Generic[Settings, Facts]):
    """A role's view of a run, limited to that role's settings and facts.

    The role's functions receive any information about other roles as arguments.
    """

    settings: Settings

    @abstractmethod
    def facts(self, member: Member) -> Facts:
        """Return a host's facts, cached per stage; raises RefusedError if they can't be read."""
