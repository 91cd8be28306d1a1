"""Parses the audit logs of all hosts and kit versions into one list of runs."""

import json
import re
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from typing import Any

from pydantic_core import from_json

from roles.agent.slots.facts import Revision
from roles.engine.short_messages import LONGEST_MESSAGE, shortened
from session_cluster.shared.catalog import DEPLOY, ROLLBACK

SUCCEEDED, FAILED, ABANDONED, UNKNOWN = "succeeded", "failed", "abandoned", "unknown"
# If a full disk has cut an entry off, the next entry follows in the same line.
ENTRY_START = re.compile(r'(?=\{"time": "|\{"outcome": "abandoned")')
# These commands write an entry for each host when that host is done. Equal entries that follow each
# other within SAME_RUN count as one run.
LOGGED_BY_HOST, SAME_RUN = ("unlock", "restore"), timedelta(minutes=1)


@dataclass(frozen=True)
class Running:
    """What an app server ran, or should run. None means unknown."""

    release: str
    version: str | None
    profile: str | None


@dataclass(frozen=True, kw_only=True)
class Entry:
    """A run in the audit log. A field is None if the kit didn't record it.

    `before` maps each app server to what it ran, or to None if it had no release yet. `after` is
    the run's goal, which only a run that has succeeded is sure to have reached.
    """

    began: datetime
    ended: datetime | None
    who: str | None
    what: str | None
    before: Mapping[str, Running | None]
    after: Running | None
    revision: str | None
    commit: str | None
    outcome: str
    reason: str | None
    effect: str | None = None
    kit_version: str | None

    @property
    def is_rollout(self) -> bool:
        return self.what in (DEPLOY.work, ROLLBACK.work)


def parse_entries(lines: Iterable[str], effects: Iterable[str] = ()) -> tuple[list[Entry], int]:
    """Return each run once and the newest first, and the number of lines that name no run."""
    texts = sorted({text for line in lines for text in ENTRY_START.split(line) if text.strip()})
    # Another host may have the whole of an entry that was cut off.
    pairs = zip(texts, [*texts[1:], ""], strict=False)
    parsed = [_entry(_fields(text)) for text, following in pairs if not following.startswith(text)]
    # A run that has lost a host is "abandoned" there. The other hosts know how it ended.
    by_rank = sorted(filter(None, parsed), key=lambda each: each.outcome in (SUCCEEDED, FAILED))
    runs = {(each.began, each.who): each for each in by_rank}
    for fields in map(_fields, set(effects)):
        began = _time(fields.get("began"))
        if began and (key := (began, _text(fields.get("who")))) in runs:
            runs[key] = replace(runs[key], effect=_text(fields.get("effect")))
    newest_first = sorted(runs.values(), key=lambda each: each.began, reverse=True)
    return _without_repetitions(newest_first), parsed.count(None)


def _without_repetitions(entries: Sequence[Entry]) -> list[Entry]:
    def repeats(entry: Entry, newer: Entry) -> bool:
        is_equal = replace(entry, began=newer.began, ended=newer.ended) == newer
        return entry.what in LOGGED_BY_HOST and is_equal and newer.began - entry.began <= SAME_RUN

    pairs = zip(entries[1:], entries, strict=False)
    return [*entries[:1], *(entry for entry, newer in pairs if not repeats(entry, newer))]


def _fields(text: str) -> Mapping[str, Any]:
    """Return a line's fields; of a line that was cut off, those that are complete."""
    with suppress(ValueError, RecursionError):
        return _mapping(json.loads(text))
    with suppress(ValueError):
        return _mapping(from_json(text.rstrip("\0").encode(errors="replace"), allow_partial=True))
    return {}


def _entry(fields: Mapping[str, Any]) -> Entry | None:
    lock, versions = _mapping(fields.get("lock")), _mapping(fields.get("versions"))
    ended = _time(fields.get("time"))
    if not (began := _time(fields.get("began") or lock.get("since")) or ended):
        return None
    outcome, _, reason = (_text(fields.get("outcome")) or UNKNOWN).partition(": ")
    before = _mapping(fields.get("from"))
    return Entry(
        began=began,
        ended=ended,
        who=_text(fields.get("who") or lock.get("holder")),
        what=_text(fields.get("what") or lock.get("what")),
        before={shortened(name): _running(each, versions) for name, each in before.items()},
        after=_running(fields.get("to"), versions),
        revision=_text(fields.get("revision")),
        commit=_text(fields.get("commit")),
        outcome=outcome,
        reason=reason or None,
        kit_version=_text(fields.get("kit_version")),
    )


def _running(value: object, versions: Mapping[str, Any]) -> Running | None:
    fields = _mapping(value)
    if not (release := _text(fields.get("release"))):
        return None
    return Running(release, _text(versions.get(release)), _text(fields.get("profile")))


def _mapping(value: object) -> Mapping[str, Any]:
    return value if isinstance(value, dict) else {}


def _text(value: object) -> str | None:
    return shortened(value, 2 * LONGEST_MESSAGE) if value and isinstance(value, str) else None


def _time(value: object) -> datetime | None:
    with suppress(ValueError, OverflowError):
        return datetime.fromisoformat(str(value)).astimezone(UTC)
    return None


def with_versions(entry: Entry, versions: Mapping[str, str]) -> Entry:
    """Add the versions of releases that are still installed. Older entries have no versions."""

    def completed(each: Running | None) -> Running | None:
        return replace(each, version=each.version or versions.get(each.release)) if each else None

    before = {server: completed(each) for server, each in entry.before.items()}
    return replace(entry, before=before, after=completed(entry.after))


def installing_run(entries: Sequence[Entry], server: str, release: str) -> Entry | None:
    """Return the run that brought a server to the release that it runs; None if unknown.

    Later runs that have only changed the settings don't count.
    """
    finishing = None
    for entry in (each for each in entries if each.is_rollout and server in each.before):
        before, has_succeeded = entry.before[server], entry.outcome == SUCCEEDED
        if entry.after and entry.after.release == release:
            if not before or before.release != release:
                return entry
            finishing = entry if has_succeeded else finishing
        elif has_succeeded:
            # The run that changed the release left no entry, so a later one has finished its work.
            return finishing
    return None


def deploying_run(entries: Sequence[Entry], revision: Revision) -> Entry | None:
    """Return the first deploy of a revision, or else one of its release that names no revision."""
    deploys = [
        each
        for each in reversed(entries)
        if each.what == DEPLOY.work and each.revision in (revision.name, None)
        if each.after and each.after.release == revision.release
        if each.after.profile == revision.profile
    ]
    return max(
        deploys, key=lambda each: (bool(each.revision), each.outcome == SUCCEEDED), default=None
    )
