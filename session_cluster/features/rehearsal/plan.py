"""Evaluates a rehearsal, and builds the messages that report the result.

A rehearsal tests a new release by requesting a page with copies of live sessions.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from roles.engine.member import Member

NO_RESPONSE = 0


@dataclass(frozen=True)
class AppAddress:
    """The server and port at which a release runs."""

    member: Member
    port: int


@dataclass(frozen=True)
class RehearsalVerdict:
    """The result of a rehearsal, with the `lines` to print.

    An `error` stops the rollout. `tolerates` means that the rollout continues despite unreadable
    sessions. `breaks_old_release` means that the running release can't read the new one's sessions.
    """

    lines: tuple[str, ...] = ()
    error: str | None = None
    advice: str = ""
    tolerates: bool = False
    breaks_old_release: bool = False
    reason_to_skip: str = ""


def skipped(reason: str, *notes: str) -> RehearsalVerdict:
    return RehearsalVerdict((f"No rehearsal: {reason}", *notes), reason_to_skip=reason)


@dataclass(frozen=True)
class RehearsalResponse:
    """A response's HTTP status, and whether the app has replaced or ended the session."""

    status: int
    ends_session: bool = False

    @property
    def is_error(self) -> bool:
        return self.status == NO_RESPONSE or self.status >= 500

    @property
    def is_fine(self) -> bool:
        return 200 <= self.status < 300 and not self.ends_session

    @property
    def symptom(self) -> str:
        """The effect on the visitor, for messages."""
        if self.status == NO_RESPONSE:
            return "no response"
        is_replaced = self.ends_session and not self.is_error
        return "a new session" if is_replaced else f"status {self.status}"


def is_worse(response: RehearsalResponse, usual: RehearsalResponse) -> bool:
    """Return whether the new release handles a session worse than the running release does.

    Both releases got the same request, each with a copy of the same session. `response` comes from
    the new release, and `usual` from the running release.

    For example, the new release may redirect to the login page. That is worse if the running
    release returned 200. If both releases redirect, the visitor probably never logged in.
    """
    if usual.is_error or response.is_fine or response.status == 429:
        return False
    return response.is_error or usual.is_fine or response.ends_session > usual.ends_session


@dataclass(frozen=True)
class ReadabilityResult:
    """How many of the copied sessions a new release can read, and why it can't read the rest."""

    # The number of sessions with a conclusive result, whether readable or unreadable.
    tested: int = 0
    # Counts the unreadable sessions by the symptom that a visitor would see, such as "status 500".
    symptoms: Counter[str] = field(default_factory=Counter)
    # Counts the unreadable sessions by the Java class that fails to deserialize, where it is known.
    classes: Mapping[str, int] = field(default_factory=dict)
    # The number of sessions with an inconclusive result.
    untested: int = 0
    # Pairs of a class name and the serialVersionUID that the stored sessions have for that class.
    stored_versions: Sequence[tuple[str, str]] = ()

    @property
    def unreadable(self) -> int:
        return self.symptoms.total()

    @property
    def sentence(self) -> str:
        parts = [f"{self.tested - self.unreadable} of {self.tested} sessions can be read"]
        for name, count in sorted(self.classes.items()):
            parts.append(f"{_counted(count, 'contain')} {name} of another version")
        if others := self.unreadable - sum(self.classes.values()):
            parts.append(f"{_counted(others, 'get')} {' or '.join(sorted(self.symptoms))}")
        if self.untested:
            parts.append(f"{self.untested} more could not be compared with the running release")
        return "; ".join(parts)


def _counted(count: int, verb: str) -> str:
    return f"{count} {verb}{'s' if count == 1 else ''}"


def verdict(reading: ReadabilityResult, tolerated: int, notes: tuple[str, ...]) -> RehearsalVerdict:
    """Decide whether the rollout continues, given the number of `tolerated` unreadable sessions."""
    if reading.unreadable > tolerated:
        advice = "".join(
            f"If {name} can work with the old objects, give it "
            f"`static final long serialVersionUID = {version}L`. "
            for name, version in reading.stored_versions
            if name in reading.classes
        )
        advice += (
            "Keep the classes in sessions compatible (docs/sessions.md), or tolerate this many "
            f"with --data rehearsal_tolerance={reading.unreadable}."
        )
        return RehearsalVerdict(notes, f"{reading.sentence}.", advice)
    if not reading.tested:
        reason = (
            "no response showed whether the release can read the copied sessions. Set "
            "rehearsal_path"
        )
        return skipped(f"{reason}.", *notes)
    lines = [f"Rehearsal: {reading.sentence}."]
    if reading.unreadable:
        lines.append("The run continues, and their visitors lose those sessions.")
    return RehearsalVerdict((*lines, *notes), tolerates=bool(reading.unreadable))


def without_veto(found: RehearsalVerdict) -> RehearsalVerdict:
    """Turn a verdict's error into a printed line, so that it doesn't block an urgent rollback."""
    return RehearsalVerdict((f"Rehearsal: {found.error}", *found.lines)) if found.error else found
