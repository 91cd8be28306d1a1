"""Reads the files and folders that are named after the app, and tells whether the kit made them.

Each text file of the kit says "Made by the deploy", in all released versions. The mark is written
with the file, so there is no list that an interrupted run could leave behind or outdated.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass

from roles.agent.facts import Found
from roles.engine.paths import EnginePaths


@dataclass(frozen=True)
class Entry:
    """A file, folder or link. `kind` is find's letter for it, and `target` where a link points."""

    kind: str
    owner: str
    mode: str
    target: str = ""
    is_marked: bool = False
    # A file without text, as a power cut can leave it, or a folder without content.
    is_empty: bool = False

    @property
    def is_replaceable(self) -> bool:
        """Return whether the kit may put one of its files in this place."""
        return self.is_marked or (self.kind == "f" and self.is_empty)

    @property
    def is_unused_folder(self) -> bool:
        return self.kind == "d" and self.owner == "root" and self.is_empty

    @property
    def is_open_folder(self) -> bool:
        """Return whether the kit can add files to a folder without changing its owner or mode."""
        return (self.kind, self.owner, self.mode) == ("d", "root", "755") or self.is_unused_folder


Entries = Mapping[str, Entry]


def read_entries(found: Found) -> Entries:
    """Return the entries that entries.sh has printed, by path."""
    marked, empty = set(found.get("marked", ())), set(found.get("empty", ()))
    rows = (line.split("\t") for line in found.get("entry", ()))
    return {
        path: Entry(kind, owner, mode, "".join(target), path in marked, path in empty)
        for kind, owner, mode, path, *target in rows
    }


def has_run(paths: EnginePaths, entries: Entries) -> bool:
    """Return whether any version of the kit has ever locked the host for this app."""
    return paths.lock_guard in entries


def unmarked(entries: Entries, files: Iterable[str], links: Mapping[str, str]) -> Iterator[str]:
    """Yield the places of the kit's files and links that hold something else.

    `links` has the target of each link.
    """
    for path in (*files, *links):
        entry = entries.get(path)
        if entry and not entry.is_replaceable and entry.target != links.get(path):
            yield path
