"""Finds the files that a second JVM would have to share with the running one.

Two JVMs can share a folder with uploads, but not an embedded database.
"""

import re
from collections.abc import Iterator, Sequence
from functools import partial
from itertools import islice
from typing import NamedTuple

from roles.agent.machine.files import as_text
from roles.agent.machine.machine import Machine
from roles.agent.machine.processes import Descriptor
from roles.agent.slots.layout import Layout
from roles.agent.slots.temporary_files import is_temporary

LOG_NAME = re.compile(r"\.log([.-][^/]*)?$")
# The app may open a database only at its first use, or only for each connection. These are the
# names and the headers of the files of H2, SQLite, HSQLDB and Derby.
DATABASE_NAME = r".*(\.(db3?|sqlite3?|script)|/service\.properties)"
DATABASE_HEADER = re.compile(
    rb"H:2,|-- H2 |SQLite format 3\0|SET DATABASE UNIQUE NAME|.*\nderby\.storage\.", re.DOTALL
)
HEADER_BYTES = 2048
# A deeper search would list all of the visitors' uploads.
MOST_DEPTH = 3
# A database stays open, whereas the app soon closes an upload.
SECOND_LOOK_SECONDS = 1


class SharedFiles(NamedTuple):
    """One file of each kind, or ""."""

    database: str
    log: str


def shared_files(machine: Machine, layout: Layout, process: int, user: str) -> SharedFiles:
    """`process` is 0 for a JVM that isn't running, and `user` is the one in its unit."""
    is_log = partial(_is_log, layout, user)

    def is_shared(path: str) -> bool:
        is_in_folders = path.startswith(f"{layout.app_state}/") or is_temporary(path)
        return (is_in_folders or is_log(path)) and not path.endswith(" (deleted)")

    opened = machine.processes.descriptors(process, is_shared)
    logs = [each.path for each in opened if each.writes and is_log(each.path)]
    databases = list(islice(_databases_in(machine, layout.app_state), 1))
    others = [each for each in opened if not is_log(each.path)]
    if not databases and any(_is_held(each) or _is_appended(each) for each in others):
        machine.clock.sleep(SECOND_LOOK_SECONDS)
        still_open = machine.processes.descriptors(process, is_shared)
        lasting = [each for each in others if each in still_open]
        databases += [each.path for each in lasting if _is_held(each)]
        logs += [each.path for each in lasting if _is_appended(each)]
    return SharedFiles(_first(databases), _first(logs))


def _is_log(layout: Layout, user: str, path: str) -> bool:
    if path.startswith((f"{layout.app_logs}/", f"{layout.app_state}/logs/")):
        return True
    may_write_anywhere = user not in ("", layout.app_name)
    is_in_reach = may_write_anywhere or path.startswith(f"{layout.app_state}/")
    return is_in_reach and not is_temporary(path) and bool(LOG_NAME.search(path))


def _is_held(file: Descriptor) -> bool:
    """The stream of an upload only writes. Each JVM gives its temporary files other names."""
    return file.is_locked or (file.reads and file.writes and not is_temporary(file.path))


def _is_appended(file: Descriptor) -> bool:
    return file.appends and not is_temporary(file.path)


def _first(paths: Sequence[str]) -> str:
    return re.sub(r"[\x00-\x1f]", "?", paths[0]) if paths else ""


def _databases_in(machine: Machine, folder: str) -> Iterator[str]:
    if not machine.files.names(folder):
        return
    search = machine.commands.run(
        *("find", f"{folder}/", "-regextype", "posix-extended", "-maxdepth", str(MOST_DEPTH)),
        *("-regex", DATABASE_NAME, "-type", "f", "-print0"),
    )
    for path in sorted(as_text(search.output).split("\0")[:-1]):
        if DATABASE_HEADER.match(machine.files.read_untrusted(path, HEADER_BYTES)):
            yield path
