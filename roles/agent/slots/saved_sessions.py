"""Preserves in-memory sessions across the restart of a slot (the blue or green JVM).

The file with the serialized sessions goes through three names:

SESSIONS.ser   written by the JVM at shutdown, and deleted by the next JVM after loading
saved.ser      SESSIONS.ser renamed, and kept for a rollback until the restart has ended
next.ser       a hard link to saved.ser, which systemd renames to SESSIONS.ser for the next JVM

After a stop that the kit didn't make, the sessions take another way (resuming.py).

This code runs as root, in a folder that the app can write to. For safety, the code never opens
these three files, and never follows a symbolic link.
"""

import re
from contextlib import suppress
from typing import NamedTuple

from roles.agent.limits import SAVED_SESSIONS_SECONDS
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots import resuming
from roles.agent.slots.counts import count_sessions, numbers_in, read_report
from roles.agent.slots.slot import HostSlot

DROPPED = r"Cannot serialize session attribute .* for session \[([^]]*)"


class SessionCounts(NamedTuple):
    """How many sessions were kept and lost in a restart, or in a move between JVMs."""

    kept: int
    lost: int


class _Saved(NamedTuple):
    """What has become of a JVM's real sessions at its stop.

    `written` sessions are in the file, and `ended` ones were left out because they can't be saved
    whole. JVMs of released kits leave out attributes instead: `damaged` of the written sessions
    are incomplete, and count as lost although the next JVM loads them.
    """

    written: int = 0
    damaged: int = 0
    ended: int = 0

    @property
    def total(self) -> int:
        return self.written + self.ended


def stop_and_save(machine: Machine, slot: HostSlot) -> None:
    files, folder, began = machine.files, slot.sessions_folder, machine.clock.now()
    before = count_sessions(machine, slot)
    _delete(files, slot, "SESSIONS.ser", "SESSIONS.count", "saved.ser", "next.ser")
    was_serving = machine.network.listens(slot.record.port)
    machine.systemd.stop(slot.unit)
    if not was_serving and resuming.has_sessions_to_resume(machine, slot):
        # The slot was stopped, or has been failing to start since a reboot.
        with suppress(OSError):
            files.move(f"{folder}/{resuming.SESSIONS}", f"{folder}/SESSIONS.ser")
            files.move(f"{folder}/{resuming.COUNT}", f"{folder}/SESSIONS.count")
    resuming.discard_resumable(files, slot)
    with suppress(OSError):
        files.move(f"{folder}/SESSIONS.ser", f"{folder}/saved.ser")
    if count := numbers_in(read_report(files, f"{folder}/SESSIONS.count")):
        saved = _Saved(count.get("saved", 0), count.get("damaged", 0), count.get("ended", 0))
    elif before.real is not None:
        # SESSIONS.count is missing, so estimate the numbers from the sessions counted before the
        # stop and from the JVM's log. The file is missing if the JVM was killed, had session saving
        # turned off, or ran without the library.
        dropped = re.findall(DROPPED, "\n".join(machine.systemd.log(slot.unit, began)))
        saved = _Saved(before.real, max(before.unsaveable or 0, len(set(dropped))))
    else:
        return
    files.write(slot.path("saved"), f"{saved.written} {saved.damaged} {saved.ended}\n")


def offer_saved(machine: Machine, slot: HostSlot, are_own: bool) -> None:
    """Let the next JVM load the saved sessions, unless they are too old.

    `are_own` is whether the saved sessions are meant for the next JVM. The value is false if nginx
    will route the sessions' visitors elsewhere, or if the next JVM uses Redis. The JVM then loads
    no sessions.
    """
    _delete(machine.files, slot, "next.ser")
    resuming.discard_resumable(machine.files, slot)
    saved = f"{slot.sessions_folder}/saved.ser"
    status = machine.files.status(saved, follow_link=False)
    if are_own and status and machine.clock.now() - status.modified < SAVED_SESSIONS_SECONDS:
        with suppress(OSError):
            machine.files.hard_link(f"{slot.sessions_folder}/next.ser", saved)


def discard_saved(files: Files, slot: HostSlot) -> None:
    _delete(files, slot, "saved.ser", "next.ser")


def saved_counts(files: Files, slot: HostSlot) -> tuple[int, int]:
    """Return how many sessions the stopped JVM had, and how many of them it couldn't save whole."""
    saved = _read_saved(files, slot) or _Saved()
    return saved.total, saved.damaged + saved.ended


def saved_count(files: Files, slot: HostSlot) -> int:
    """Return how many sessions the next JVM is to load."""
    return (_read_saved(files, slot) or _Saved()).written


def count_to_load(files: Files, slot: HostSlot) -> int:
    """Return how many sessions a start can load. A JVM that was killed has left no file."""
    has_file = files.status(f"{slot.sessions_folder}/saved.ser", follow_link=False)
    return saved_count(files, slot) if has_file else 0


def has_saved_none(files: Files, slot: HostSlot) -> bool:
    """Return whether the slot is known to have stopped without a real visitor's session."""
    saved = _read_saved(files, slot)
    return saved is not None and saved.total == 0


def outcome(machine: Machine, slot: HostSlot) -> SessionCounts | None:
    """Return how many sessions the restart has kept and lost; None if unknown."""
    if (saved := _read_saved(machine.files, slot)) is None:
        return None
    counts = count_sessions(machine, slot)
    if counts.are_hidden and saved.written:
        return None
    kept = max((counts.loaded or 0) - saved.damaged, 0)
    return SessionCounts(kept, max(saved.total - kept, 0))


def _read_saved(files: Files, slot: HostSlot) -> _Saved | None:
    numbers = files.line(slot.path("saved")).split()
    return _Saved(*map(int, numbers)) if numbers else None


def _delete(files: Files, slot: HostSlot, *names: str) -> None:
    for name in names:
        with suppress(OSError):
            files.remove(f"{slot.sessions_folder}/{name}")
