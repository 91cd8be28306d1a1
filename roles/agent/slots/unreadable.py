"""The list from which the library learns which unreadable sessions in Redis may end.

A line is either a fault and the revision whose sessions have it, or `*` and the ID of a slot in
which any fault ends the session. library/README.md describes the faults.
"""

from collections.abc import Collection, Iterable

from roles.agent.machine.files import Files
from roles.agent.slots.layout import Layout

ANY = "*"


def _entries(files: Files, layout: Layout) -> list[tuple[str, str]]:
    lines = (line.partition(" ") for line in files.text(layout.unreadable).splitlines())
    return [(fault, owner) for fault, _, owner in lines]


def _write(files: Files, layout: Layout, entries: Iterable[tuple[str, str]]) -> None:
    text = "".join(f"{fault} {owner}\n" for fault, owner in dict.fromkeys(entries))
    files.write(layout.unreadable, text, 0o644)


def allow(files: Files, layout: Layout, entries: Iterable[tuple[str, str]]) -> None:
    _write(files, layout, [*_entries(files, layout), *entries])


def withdraw(files: Files, layout: Layout, owners: Collection[str]) -> None:
    """Remove the lines of these revisions and slots."""
    entries = _entries(files, layout)
    kept = [(fault, owner) for fault, owner in entries if owner not in owners]
    if kept != entries:
        _write(files, layout, kept)
