"""Tells from its log whether a candidate is migrating the database, and so must not be killed.

MySQL and MariaDB can't undo half a migration, and a killed Liquibase never releases its lock.

A migration makes progress from the line that begins it until a line that ends the tool's work. One
long statement logs nothing, so only a long silence counts as a hang. A JVM that waits for another
JVM's migration lock has begun nothing.
"""

import re
from math import inf

from roles.agent.limits import MIGRATION_SECONDS
from roles.agent.machine.machine import Machine
from roles.agent.slots.slot import HostSlot

# Parts of Flyway's and Liquibase's log lines.
BEGINS = "Migrating schema |Running Changeset: "
CHANGE_SET_ENDS = "ChangeSet .* ran successfully"
ALL_END = "Successfully applied [0-9]|Update has been success"
FAILS = "Migration of schema |Migration failed for change|ChangeSet .* encountered an exception"
# Liquibase before 4 logs only the end of each changeset, and then the release of its lock.
PROGRESS = re.compile(f"{BEGINS}|{CHANGE_SET_ENDS}")
END = re.compile(f"{ALL_END}|{FAILS}|released change log lock")
# The app has gone on, even if the log lacks the tool's last line.
APP_GOES_ON = re.compile(r"started on port|Started \S+ in [0-9]|Application run failed")


def silence_limit(readiness_timeout: int) -> int:
    """Return how long a migration may run without a line in the log."""
    return max(MIGRATION_SECONDS, readiness_timeout)


def is_migrating(machine: Machine, slot: HostSlot, readiness_timeout: int) -> bool:
    return _ends_in_migration(_log(machine, slot, silence_limit(readiness_timeout)))


def has_just_migrated(machine: Machine, slot: HostSlot, seconds: int) -> bool:
    """Return whether a migration has ended within the last `seconds`."""
    has_begun = any(map(PROGRESS.search, _log(machine, slot)))
    return has_begun and any(map(END.search, _log(machine, slot, seconds)))


def has_unfinished_migration(machine: Machine, slot: HostSlot) -> bool:
    """Return whether a migration has begun and not ended, however long ago."""
    return _ends_in_migration(_log(machine, slot))


def await_migration(machine: Machine, slot: HostSlot, readiness_timeout: int) -> None:
    """Return soon after the migration, so that a kill comes before held requests reach the JVM."""
    machine.clock.wait_for(lambda: not is_migrating(machine, slot, readiness_timeout), inf)


def _ends_in_migration(lines: list[str]) -> bool:
    for line in reversed(lines):
        if END.search(line) or APP_GOES_ON.search(line):
            return False
        if PROGRESS.search(line):
            return True
    return False


def _log(machine: Machine, slot: HostSlot, seconds: int | None = None) -> list[str]:
    """Return the log of the slot's unchecked JVM, or its last `seconds`; none if it has ended."""
    started = machine.files.line(slot.runtime(".unchecked"))
    if not started or not machine.systemd.is_active(slot.unit):
        return []
    earliest = 0 if seconds is None else machine.clock.now() - seconds
    return machine.systemd.log(slot.unit, max(float(started), earliest))
