"""Describes past runs and the targets of a rollback as lines of text."""

from collections.abc import Iterable, Iterator
from datetime import datetime

from roles.app.versions import with_version
from roles.engine.origin import DIRTY
from session_cluster.shared.catalog import ROLLBACK
from session_cluster.shared.history.entries import ABANDONED, SUCCEEDED, Entry, Running
from session_cluster.shared.history.targets import Target

SHORT_COMMIT = 10


def _when(time: datetime) -> str:
    return f"{time:%Y-%m-%d %H:%M:%S} UTC"


def _by(who: str | None, commit: str | None) -> str:
    by = f"by {who or 'someone unknown'}"
    if not commit:
        return by
    return f"{by}, commit {commit[:SHORT_COMMIT]}{DIRTY if commit.endswith(DIRTY) else ''}"


def _release(running: Running) -> str:
    return with_version(running.release, {running.release: running.version or ""})


def _change(before: Iterable[str | None], after: str | None) -> str:
    old = " and ".join(sorted(set(filter(None, before))))
    return " → ".join(dict.fromkeys(filter(None, (old, after))))


def entry_lines(entry: Entry) -> Iterator[str]:
    """Yield a line that says when, what and who, and indented lines with the details."""
    before, after = list(filter(None, entry.before.values())), entry.after
    what, by = entry.what or "run", _by(entry.who, entry.commit)
    yield f"{_when(entry.began)}  {what} {by}: {entry.outcome}"
    releases = _change(map(_release, before), _release(after) if after else None)
    profiles = _change((each.profile for each in before), after.profile if after else None)
    if releases:
        is_attempt = entry.is_rollout and entry.outcome != SUCCEEDED
        yield f"    {'Tried ' if is_attempt else ''}{releases}{profiles and f', {profiles}'}"
    if entry.outcome == ABANDONED:
        yield "    It ended without releasing the deploy lock, so its result is unknown."
    yield from (f"    {each}" for each in (entry.reason, entry.effect) if each)


def target_lines(targets: Iterable[Target]) -> Iterator[str]:
    """Yield two lines for each revision. The first one has its name for --data release."""
    for target in targets:
        details = {
            f"version {target.version}": target.version,
            target.profile: True,
            "running": target.is_running,
            "rolled back": target.was_rolled_back,
            "a plain rollback restores this one": target.is_default,
        }
        shown = ", ".join(text for text, applies in details.items() if applies)
        yield f"  {target.revision}  {shown}"
        if target.deployed_at:
            by = _by(target.deployed_by, target.commit)
            yield f"    first deployed {_when(target.deployed_at)} {by}"


def installation_sentence(entry: Entry) -> str:
    """Say when and by whom the release that `entry` has installed was deployed."""
    assert entry.after is not None
    how = "restored by a rollback" if entry.what == ROLLBACK.work else "deployed"
    failure = "" if entry.outcome == SUCCEEDED else ", in a run that didn't succeed"
    by = _by(entry.who, entry.commit)
    return f"{_release(entry.after)} was {how} on {_when(entry.began)} {by}{failure}."
