"""The reply to an action on a slot (roles/agent/steps/slot.py)."""

from typing import NamedTuple

from roles.agent.slots.description import Description
from roles.agent.slots.reasons import Code
from roles.agent.slots.reported import ReportedProperties
from roles.agent.slots.saved_sessions import SessionCounts


class ActionFailure(NamedTuple):
    """Why an action has failed."""

    reason: str
    code: Code = Code.OTHER
    # Whether the slot has merely declined to move sessions or to stop, and serves as before.
    is_refusal: bool = False
    # Whether the refusal is about an attribute that the app's serializer can't store in Redis.
    breaks_new_visitors: bool = False
    # For a declined stop: the number of sessions that are still on the slot.
    staying: int = 0
    # For a start: the evidence that two JVMs can't run side by side.
    conflict: str = ""
    # For a start: whether the new release can't load the slot's sessions.
    cannot_load: bool = False
    # For a start: the seconds until it failed.
    seconds: int = 0


class StartedApp(NamedTuple):
    """A JVM that has become ready."""

    start_seconds: float
    readiness_seconds: float
    description: Description | None = None
    broken_hooks: tuple[str, ...] = ()
    has_library: bool = True


class SlotReply(NamedTuple):
    """What an action has done, whether or not it has failed."""

    failure: ActionFailure | None = None
    started: StartedApp | None = None
    # The name of the session cookie, if the JVM has reported it.
    cookie: str = ""
    # The properties of a JVM that was started or accepted.
    reported: ReportedProperties | None = None
    # The sessions that a restart or a stop has kept and lost, if the JVM has counted them.
    sessions: SessionCounts | None = None
    # How many sessions are missing after a start, or have ended with a stop; None if unknown.
    lost: int | None = 0
    # The sessions that have moved into or out of Redis, if the JVM has counted them.
    moved: int | None = None
    warnings: tuple[str, ...] = ()
    migration_lines: tuple[str, ...] = ()
    log: tuple[str, ...] = ()
