"""The engine's part of a run; roles.run.run.Run adds what the subjects need."""

from abc import ABC, abstractmethod
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from pyinfra.api.host import Host
from pyinfra.api.inventory import Inventory
from pyinfra.api.state import StateStage

from roles.engine.lock import FoundLock, Lease, Lock
from roles.engine.member import Member
from roles.engine.paths import EnginePaths
from roles.engine.scripts import ScriptResult, run_script

# The attribute of the plan's log records with the number of lost sessions, "0" or the counts. The
# quiet output finds the plan by it, and repeats the number at the end.
SESSIONS_LOST = "sessions_lost"


class Hosts:
    """The hosts of an inventory that a command works with."""

    def __init__(self, inventory: Inventory, members: Sequence[Member], paths: EnginePaths) -> None:
        self.inventory, self.members, self.paths = inventory, members, paths

    def host(self, member: Member) -> Host:
        """Return a member's pyinfra host."""
        return self.inventory.get_host(member.name)

    @property
    def stage(self) -> StateStage:
        """pyinfra's current stage; a survey is valid for one stage."""
        return self.inventory.state.current_stage

    def ask(
        self,
        member: Member,
        script: str,
        variables: Mapping[str, str] | None = None,
        timeout: int | None = None,
    ) -> ScriptResult:
        """Run a script that changes nothing and needs no lock."""
        given = {**self.paths.variables, **(variables or {})}
        return run_script(self.host(member), script, given, timeout)


@dataclass(frozen=True)
class Failure:
    """Why a run stopped: the host, what failed, and a short reason."""

    host: str
    what: str
    reason: str


class EngineRun(Hosts, ABC):
    """A run that changes hosts while it holds their deploy locks.

    `work` is its kind, such as "deploy"; `lock_wait` is how long it waits for another run, in
    seconds.
    """

    work: str
    lock_wait: int
    failure: Failure | None = None

    def __init__(self, inventory: Inventory, members: Sequence[Member], paths: EnginePaths) -> None:
        super().__init__(inventory, members, paths)
        self.lease = Lease()

    @property
    @abstractmethod
    def description(self) -> str:
        """Describe the run for others that wait for its lock."""

    @abstractmethod
    def found_lock(self, member: Member) -> FoundLock:
        """Return a host's lock as it was surveyed; raises RefusedError if the host is unusable."""

    @abstractmethod
    def was_interrupted(self, member: Member) -> bool:
        """Return whether an interrupted run left something on a host that must be cleaned up."""

    @abstractmethod
    def forget(self, member: Member) -> None:
        """Survey a host again the next time it is needed."""

    @abstractmethod
    def audit(self) -> Mapping[str, object]:
        """Return what the run changed, for the audit log."""

    @abstractmethod
    def after_end(self, failure: str | None) -> None:
        """Handle the end of a run that changed something or failed."""

    @abstractmethod
    def report(self, lock: Lock, failure: str | None, has_worked: bool) -> None:
        """Write the report of a run that has ended, even if it had nothing to do."""
