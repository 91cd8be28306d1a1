"""A run as the engine sees it, and as a role does."""

from abc import ABC, abstractmethod
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Generic, TypeVar

from pyinfra.api import Host, Inventory
from pyinfra.api.state import StateStage

from roles.engine.command import Command
from roles.engine.member import Member
from roles.engine.paths import EnginePaths
from roles.engine.scripts import ScriptResult, run_script
from roles.engine.setting_types import RoleSettings
from roles.engine.steps.lock import FoundLock, Lease, Lock

# The attributes of log records with a sentence of the plan, and with what a run has measured.
PLAN, MEASURED = "plan", "measured"
# The attribute of log records from within a long step: the title of the phase that begins, "" if
# the current one continues, or FAILED.
PHASE, FAILED = "phase", "failed"


class Hosts:
    """The hosts of an inventory that a command works with."""

    def __init__(self, inventory: Inventory, members: Sequence[Member], paths: EnginePaths) -> None:
        self.inventory, self.members, self.paths = inventory, members, paths

    def host(self, member: Member) -> Host:
        return self.inventory.get_host(member.name)

    @property
    def stage(self) -> StateStage:
        """pyinfra's current stage; facts are valid for one stage."""
        return self.inventory.state.current_stage

    def ask(
        self,
        member: Member,
        script: str,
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
    """How a run has ended. It `has_worked` if it has changed something, or failed."""

    lock: Lock
    failure: str | None
    has_worked: bool


class LockedRun(Hosts, ABC):
    """A run that changes hosts while it holds their deploy locks.

    `lock_wait` is how long it waits for another run, in seconds.
    """

    command: Command
    lock_wait: int
    failure: Failure | None = None

    def __init__(self, inventory: Inventory, members: Sequence[Member], paths: EnginePaths) -> None:
        super().__init__(inventory, members, paths)
        self.lease = Lease()
        self.at_end: list[Callable[[Outcome], None]] = []

    @property
    @abstractmethod
    def description(self) -> str:
        """Describe the run for others that wait for its lock."""

    @abstractmethod
    def found_lock(self, member: Member) -> FoundLock:
        """Return a host's lock as it was read; raises RefusedError if the host is unusable."""

    @abstractmethod
    def was_interrupted(self, member: Member) -> bool:
        """Return whether an interrupted run left something on a host that must be cleaned up."""

    @abstractmethod
    def forget(self, member: Member) -> None:
        """Read a host again the next time it is needed."""

    @abstractmethod
    def audit(self) -> Mapping[str, object]:
        """Return what the run changed, for the audit log."""


Settings = TypeVar("Settings", bound=RoleSettings, covariant=True)
Facts = TypeVar("Facts", covariant=True)


class RoleRun(LockedRun, Generic[Settings, Facts]):
    """A run with one role's settings and facts. The role gets all else as arguments."""

    settings: Settings

    @abstractmethod
    def facts(self, member: Member) -> Facts:
        """Return a host's facts in this stage; raises RefusedError if they can't be read."""
