"""The points at which a run calls the optional features."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from typing import TYPE_CHECKING

from roles.engine.installed_files import InstalledFile
from roles.engine.member import Member
from roles.lb.steps import TlsFiles
from session_cluster.rollout.plan.model import Goal
from session_cluster.shared.cluster.features import nothing, of_each_feature
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.output.plan import Section
from session_cluster.shared.run.run import Run

if TYPE_CHECKING:
    from session_cluster.rollout.runner import Runner


@dataclass(frozen=True)
class AppAddress:
    """The server and port at which a release runs."""

    member: Member
    port: int


@dataclass(frozen=True)
class RehearsalVerdict:
    """The result of a rehearsal, with the `lines` to print.

    An `error` stops the rollout. `tolerates` means that the rollout continues despite unreadable
    sessions.
    """

    lines: tuple[str, ...] = ()
    error: str | None = None
    advice: str = ""
    tolerates: bool = False


@dataclass(frozen=True)
class Extensions:
    """A feature's functions. Every run loads them, so they import large modules lazily."""

    # Before the run changes a host:
    # Why the command can't proceed on a host.
    preflight: Callable[[Run, Member], Iterable[str | None]] = nothing
    # The packages that depend on a host's facts.
    packages: Callable[[Run, Member], Iterable[str]] = nothing
    # The files that a deploy installs, for --diff.
    installed_files: Callable[[Run, Member], Iterable[InstalledFile]] = nothing

    # The lines of the plan:
    # A deploy's lines under "Warning" and under "Hosts".
    warnings: Callable[[Run], Iterable[str]] = nothing
    host_changes: Callable[[Run], Iterable[str]] = nothing
    # Any command's lines that depend on the rollout, and its lines about sessions that end.
    rollout_sections: Callable[["Runner"], Iterable[Section]] = nothing
    losses: Callable[["Runner"], Iterable[str]] = nothing

    # The rollout:
    # Returns a deploy's goal with the feature's changes.
    goal: Callable[[Run, Goal], Goal] = lambda run, goal: goal
    # Replaces the ordinary runner. The last argument is `is_recovery`.
    runner: Callable[[Run, Goal, bool], "Runner"] | None = None
    # The texts to store with a server's new revision, by their fields in `NewRevision`.
    revision_files: Callable[[Run, Member], Mapping[str, str]] = nothing
    # Receives the locations of the migrations that a new JVM has reported; returns warnings.
    app_started: Callable[[Run, Member, Sequence[str]], Iterable[str]] = nothing
    # The certificate and keys that a load balancer gets with each reload.
    tls_files: Callable[[Run, Member], TlsFiles] | None = None
    # How many live sessions to test on a new JVM before the cutover, and the test itself. Its
    # arguments are the new JVM and, if it still runs, the old one.
    rehearsed_sessions: Callable[[Settings], int] = lambda settings: 0
    rehearse: Callable[[Run, AppAddress, AppAddress | None], RehearsalVerdict] | None = None
    # Advice after the recovery from a failed run that hasn't migrated the database.
    recovery_advice: Callable[[Run], Iterable[str]] = nothing

    # Takes the visitors away from a load balancer, before `patch` restarts it.
    leave_lb: Callable[[Run, Member], object] = nothing


@cache
def extensions() -> list[Extensions]:
    return of_each_feature("extensions", "EXTENSIONS")
