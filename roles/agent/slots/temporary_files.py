"""Deletes old files from the folder that both slots mount as /tmp.

Nothing that a running JVM has created is deleted, whatever its age. Tomcat, for example, leaves its
work folder untouched for weeks, and then fails every upload if the folder is gone.
"""

import re
from collections.abc import Iterable
from os.path import split

from roles.agent.machine.machine import Machine
from roles.agent.slots.layout import Layout
from roles.agent.slots.slot import HostSlot, read_slots

HOUR = 3600
DAY = 24 * HOUR
# The age that systemd uses for a host's /tmp.
MOST_AGE = 10 * DAY
# For a folder that takes more room than its disk has left, as after a long crash loop.
SHORTER_AGES = (DAY, HOUR, 0)
# Linux renews the access time only once a day, so a JVM may have read a file that looks older.
ACCESS_TIME_LAG = DAY
# The end of a name from Files.createTempDirectory, a time in milliseconds, or a UUID. Other folders
# stay, because a running JVM may have found one at its start, and won't create it again.
UNIQUE_NAME = "([0-9]{12}|-[0-9a-f]{12})"


def clean_temporary_files(machine: Machine, layout: Layout) -> None:
    files, now = machine.files, machine.clock.now()
    running = [slot for slot in read_slots(files, layout) if files.exists(slot.runtime(""))]
    first_start = min([now, *(_start_of(machine, slot) for slot in running)])
    in_use = _open_inodes(machine, running)
    for folder in _folders(machine, layout):
        _delete(machine, folder, min(now - MOST_AGE, first_start - ACCESS_TIME_LAG), in_use)
        for age in SHORTER_AGES:
            if _size(machine, folder) <= files.free_bytes(folder):
                break
            if deleted := _delete(machine, folder, min(now - age, first_start), in_use):
                machine.say(f"{folder} is filling its disk: deleted {deleted} files of ended JVMs")


def _folders(machine: Machine, layout: Layout) -> list[str]:
    """Return the current folder, and those of the app's earlier users."""
    parent, prefix = split(layout.temporary_folder(""))
    return [f"{parent}/{name}" for name in machine.files.names(parent) if name.startswith(prefix)]


def _start_of(machine: Machine, slot: HostSlot) -> float:
    """Return a time just before the JVM's start, or 0 if that is unknown.

    A file's time stays comparable with the JVM's files even if the clock is set later.
    """
    checksum = machine.files.status(slot.runtime(".sum"))
    return checksum.modified if checksum else 0


def _open_inodes(machine: Machine, slots: Iterable[HostSlot]) -> set[int]:
    processes = (machine.systemd.main_process(slot.unit) for slot in slots)
    opened = (
        each for pid in processes for each in machine.processes.descriptors(pid, is_temporary)
    )
    return {each.inode for each in opened}


def is_temporary(path: str) -> bool:
    return path.startswith(("/tmp/", "/var/tmp/"))


def _size(machine: Machine, folder: str) -> int:
    size = re.match(r"\d+", machine.commands.output("du", "-sxB1", folder))
    return int(size[0]) if size else 0


def _delete(machine: Machine, folder: str, before: float, in_use: Iterable[int]) -> int:
    """Delete what was last used before a time; return how many files and folders that were."""
    limit = f"@{max(int(before) - 1, 0)}"
    closed = [word for inode in in_use for word in ("!", "-inum", str(inode))]
    # Unlike the modification time, the change time can't be set back, as by unpacking an archive.
    # A folder's access time is ignored, because this search renews it.
    unchanged = ("!", "-newerct", limit)
    unread_file = ("!", "-type", "d", "!", "-newerat", limit)
    unique_folder = ("-type", "d", "-empty", "-regex", f".*@[^/]*/.*{UNIQUE_NAME}(/.*)?")
    # find follows no link, even if the app replaces a folder with one during the search.
    deleted = machine.commands.output(
        *("find", folder, "-regextype", "posix-extended", "-xdev", "-mindepth", "1"),
        *(*unchanged, *closed, "(", *unread_file, "-o", *unique_folder, ")"),
        *("-delete", "-printf", "."),
    )
    return len(deleted)
