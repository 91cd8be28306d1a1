"""Reads a folder of static files that version 0.3.0 has stored without the list `own`."""

import re
from collections.abc import Iterable

from roles.agent.machine.files import Files

# Matches file names with a content hash, such as app-3f9a1c2e.js.
HASHED = re.compile(
    r"(.*[.-][\w-]{8,}|(.*/)?[0-9a-f]{8,})(\.\w+)+(?<!\.html)|_next/static/.*", re.ASCII
)


def uploaded_names(files: Files, folder: str, names: Iterable[str]) -> set[str]:
    """Return the names that aren't links to the previous version's files.

    Only files with a content hash were linked, and the list `hashed` has the uploaded ones.
    """
    hashed = set(files.text(f"{folder}/hashed").split("\0"))
    return {name for name in names if name in hashed or not HASHED.fullmatch(name)}
