"""Stores the revisions that have passed the health checks on an app server.

A revision is a release plus its settings. The app's state folder contains:

revisions/NAME/  one revision, as the files environment, properties, unit, release and fingerprint.
                 Optional files hold the journey (scripted test requests), the database migrations,
                 the verdicts on them, their locations, the session cookie's name, and the
                 properties that the JVM has reported.
healthy          a link to the last revision that passed the health checks
history          the revisions' names in the order of their deploys
rolled-back      the revisions that were rolled back
previous         the revision that `healthy` pointed to before its last change
before/          copies of `history`, `rolled-back` and `previous`, for undoing that change
moved            an empty file that reveals an interrupted deploy or rollback. A command creates the
                 file when it changes `healthy`, and deletes the file at the end.

A release is completely unpacked if it has the file SHA256SUMS, which is written last.
"""

from collections.abc import Iterable
from os.path import basename

from roles.agent.limits import MOST_REVISIONS
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots.fingerprint import write_fingerprint
from roles.agent.slots.layout import Layout
from roles.agent.slots.names import SLOTS
from roles.agent.slots.slot import HostSlot

LISTS = ("history", "rolled-back", "previous")
LONGEST_LIST = 1000


def healthy_revision(files: Files, layout: Layout) -> str:
    return basename(files.link_target(layout.healthy))


def visible_names(files: Files, folder: str) -> list[str]:
    """Return a folder's entries, except hidden ones, which are temporary."""
    return [name for name in files.names(folder) if not name.startswith(".")]


def read_list(files: Files, layout: Layout, name: str) -> list[str]:
    return files.text(f"{layout.state}/{name}").split()


def write_list(files: Files, layout: Layout, name: str, lines: Iterable[str]) -> None:
    files.write(f"{layout.state}/{name}", "".join(f"{line}\n" for line in lines), 0o644)


def jar_sums(files: Files, folder: str) -> dict[str, str]:
    """Return the checksums of a release's JARs and WARs, by their relative paths."""
    lines = (line.partition("  ") for line in files.text(f"{folder}/SHA256SUMS").splitlines())
    return {path: checksum for checksum, _, path in lines}


def matches_its_sums(machine: Machine, folder: str) -> bool:
    return machine.commands.succeeds(
        "env", "-C", folder, "sha256sum", "--status", "-c", "SHA256SUMS"
    )


def is_whole(machine: Machine, folder: str) -> bool:
    """Return whether a release's JARs are intact.

    Computing checksums takes CPU time from the site. So the checksums are verified only if a JAR is
    missing, or if a JAR's ctime shows a change since the release was unpacked.
    """
    untouched = ("-name", "*.[jw]ar", "!", "-newercc", f"{folder}/SHA256SUMS", "-printf", r"./%P\n")
    found = set(machine.commands.output("find", folder, *untouched).splitlines())
    return found == set(jar_sums(machine.files, folder)) or matches_its_sums(machine, folder)


def has_intact_revision(machine: Machine, layout: Layout, revision: str) -> bool:
    """Return whether a revision exists, and its release is unchanged."""
    folder = f"{layout.revisions}/{revision}"
    release = f"{layout.releases}/{machine.files.line(f'{folder}/release')}"
    return machine.files.exists(f"{folder}/fingerprint") and matches_its_sums(machine, release)


def keep_as_healthy(files: Files, slot: HostSlot, how: str) -> None:
    """Store the revision that a slot (the blue or green JVM) runs, and point `healthy` to it.

    `how` is "deploy", "rollback" or "restore". A restore undoes a failed deploy, and so resets the
    history to the copies in before/.
    """
    layout, revision = slot.layout, slot.record.revision
    was = healthy_revision(files, layout)
    new, old, kept = (f"{layout.revisions}/{name}" for name in (".new", ".old", revision))
    files.make_folder(layout.revisions, 0o700)
    files.copy_folder(slot.files, new)
    files.remove(f"{new}/record", old)
    write_fingerprint(files, new)
    _inherit_verdicts(files, new, [kept, layout.healthy] if how == "deploy" else [kept])
    if files.exists(kept):
        files.move(kept, old)
    files.move(new, kept)
    files.remove(old)
    if was != revision and how == "restore":
        _copy_lists(files, f"{layout.state}/before", layout.state)
        files.remove(f"{layout.state}/moved")
    elif was != revision:
        _record_change(files, layout, was, revision, is_rollback=how == "rollback")
    files.link(layout.healthy, f"revisions/{revision}")


def _inherit_verdicts(files: Files, folder: str, sources: Iterable[str]) -> None:
    """A migration is judged only by the deploy that runs it, but stays in the database for good."""
    texts = (files.text(f"{each}/verdicts") for each in (*sources, folder))
    if lines := dict.fromkeys(line for text in texts for line in text.splitlines(keepends=True)):
        files.write(f"{folder}/verdicts", "".join(lines))


def _record_change(files: Files, layout: Layout, was: str, now: str, is_rollback: bool) -> None:
    _copy_lists(files, layout.state, f"{layout.state}/before")
    files.write(f"{layout.state}/moved", "", 0o644)
    files.write(f"{layout.state}/previous", was, 0o644)
    history = read_list(files, layout, "history")
    rolled_back = read_list(files, layout, "rolled-back")
    if not is_rollback:
        history = [*(name for name in history if name != now), now]
        rolled_back = [name for name in rolled_back if name != now]
    elif now in history:
        left = history[history.index(now) + 1 :]
        rolled_back = [*(name for name in rolled_back if name not in left), *left]
    else:
        # The revision was copied from another server, and was never deployed on this server.
        history.append(now)
    write_list(files, layout, "history", history[-LONGEST_LIST:])
    write_list(files, layout, "rolled-back", rolled_back[-LONGEST_LIST:])


def _copy_lists(files: Files, source: str, destination: str) -> None:
    for name in LISTS:
        if (content := files.read(f"{source}/{name}")) is None:
            files.remove(f"{destination}/{name}")
        else:
            files.write(f"{destination}/{name}", content, 0o644)


def newest_revisions(history: list[str], release_count: int) -> list[str]:
    """Return the revisions of the newest releases."""
    newest: list[str] = []
    releases: set[str] = set()
    for name in reversed(history[-MOST_REVISIONS:]):
        releases.add(name.rpartition(".")[0] or name)
        if len(releases) > release_count:
            break
        newest.append(name)
    return newest


def remove_old(files: Files, layout: Layout, keep_releases: int) -> None:
    """Delete old revisions, and then the releases that are no longer used.

    The revisions of the newest `keep_releases` releases are kept. So are the revisions that
    `healthy` and `previous` name.
    """
    kept = newest_revisions(read_list(files, layout, "history"), keep_releases)
    kept += [healthy_revision(files, layout), *read_list(files, layout, "previous")]
    _remove_folders(files, layout.revisions, kept)
    remove_unused_releases(files, layout)


def remove_unused_releases(files: Files, layout: Layout, *needed: str) -> None:
    """Delete the releases that nothing refers to, including any that failed their health checks."""
    referrers = [f"{layout.revisions}/{name}" for name in visible_names(files, layout.revisions)]
    referrers += (
        f"{layout.slots}/{name}/{each}" for name in SLOTS for each in ("checked", "candidate")
    )
    used = [files.line(f"{folder}/release") for folder in referrers]
    _remove_folders(files, layout.releases, [*used, *needed])


def _remove_folders(files: Files, parent: str, kept: list[str]) -> None:
    for name in visible_names(files, parent):
        if name not in kept and files.is_folder(f"{parent}/{name}"):
            files.remove(f"{parent}/{name}")
