"""Finds the files to which an app logs, without reading its configuration."""

import re
from collections import deque
from collections.abc import Iterable, Iterator
from contextlib import suppress
from posixpath import basename, dirname

from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots.layout import Layout
from roles.agent.slots.slot import read_slots

# The folders in which a slot's unit lets the app write. The root folder is everybody's.
UNIT_FOLDER = re.compile(r"^(?:WorkingDirectory|RequiresMountsFor)=(/.+)", re.MULTILINE)
# Such as shop.log, shop.log.1.gz, or any file in a folder called logs.
LOG_PATH = re.compile(r"\.log\b[^/]*$|/logs?/")
# With these limits, a search doesn't go through all of the visitors' uploads.
MOST_FOLDERS, MOST_SUBFOLDERS = 200, 1000


def possible_logs_of_app(machine: Machine, layout: Layout) -> list[str]:
    """Return the files that the app's JVMs have open, and those that ended JVMs may have left."""
    files, folders, opened = machine.files, [layout.app_logs, layout.app_state], []
    for slot in read_slots(files, layout):
        if unit := files.text(slot.unit_file):
            folders += UNIT_FOLDER.findall(unit)
            opened += machine.processes.open_files(machine.systemd.main_process(slot.unit))
    return [*_with_rotated_copies(files, opened), *possible_logs_in(files, folders)]


def possible_logs_in(files: Files, folders: Iterable[str]) -> Iterator[str]:
    """Yield the paths in these folders and below them that are named like logs."""
    waiting = deque(dict.fromkeys(folders))
    for _ in range(MOST_FOLDERS):
        if not waiting:
            return
        folder = waiting.popleft()
        paths = [f"{folder}/{name}" for name in _names(files, folder) if not name.startswith(".")]
        yield from filter(LOG_PATH.search, paths)
        with suppress(OSError):
            waiting.extend(filter(files.is_folder, paths[:MOST_SUBFOLDERS]))


def _with_rotated_copies(files: Files, opened: Iterable[str]) -> Iterator[str]:
    for path in opened:
        if path.startswith("/") and not path.endswith((".jar", ".war")):
            folder, stem = dirname(path), basename(path).partition(".")[0]
            copy = re.compile(rf"{re.escape(stem)}[._-].*\d")
            yield path
            yield from (f"{folder}/{name}" for name in filter(copy.match, _names(files, folder)))


def _names(files: Files, folder: str) -> list[str]:
    # Even root may lack access to a folder, for example on NFS.
    with suppress(OSError):
        return files.names(folder)
    return []
