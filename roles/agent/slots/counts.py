"""Reads how many sessions a slot has (library/README.md).

The app writes these files, so they are read with care, and only numbers and plain words count.
"""

import re
from typing import NamedTuple

from roles.agent.machine.files import Files, as_text
from roles.agent.machine.machine import Machine
from roles.agent.slots.slot import Slot

MOST_BYTES = 2048
NUMBER = "(0|[1-9][0-9]{0,9})"
# A JVM that an earlier kit has started writes one line: loaded, live, expired, unsaveable among
# the first OLD_SAMPLE, and whether Tomcat saves.
OLD_REPORT = f"{NUMBER} {NUMBER} {NUMBER} {NUMBER} (true|false)$"
OLD_SAMPLE = 200
# Of the orders and the files in a handover; both JVMs must know it.
HANDOVER_VERSION = 2
# Such a JVM doesn't notice transient fields and shared objects, and saves no names of singletons.
OF_EARLIER_KIT = "an earlier version of the kit has started its JVM"


class Counts(NamedTuple):
    """Numbers of sessions; None is unknown. `unsaveable` is also None if saving is off."""

    loaded: int | None = None
    live: int | None = None
    expired: int | None = None
    unsaveable: int | None = None
    # The app keeps sessions of its own, which Tomcat's metrics don't count either.
    are_hidden: bool = False
    # Open requests, and the sessions that are no test visitor's.
    visitors: int | None = None
    can_share: bool = False
    reason_to_stay: str = ""
    tests: int = 0
    # It saves its sessions, but only an inspection tells how many would fail (inspection.py).
    needs_inspection: bool = False
    # The sessions that were too busy or too large for the inspection, or have had none.
    unchecked: int = 0
    # It can give its sessions to a slot that saves them in Redis (into_redis.py).
    can_give: bool = False

    @property
    def real(self) -> int | None:
        """The sessions without those of the kit's test visitors."""
        return None if self.live is None else max(self.live - self.tests, 0)


def count_sessions(machine: Machine, slot: Slot) -> Counts:
    report = read_report(machine.files, slot.runtime("/sessions"))
    if old := re.match(OLD_REPORT, report, re.MULTILINE):
        loaded, live, expired, sampled = map(int, old.groups()[:4])
        unsaveable = sampled * max(live, OLD_SAMPLE) // OLD_SAMPLE
        saves = old[5] == "true" and _saves_in_slot(machine, slot)
        return _unchecked(Counts(loaded, live, expired, unsaveable if saves else None))
    found = numbers_in(report).get
    counts = Counts(
        found("loaded"),
        found("live"),
        found("expired"),
        found("unsaveable"),
        are_hidden=report.startswith("hidden "),
        visitors=found("visitors"),
        can_share=found("handover") == HANDOVER_VERSION,
        reason_to_stay=reason_in(report),
        tests=found("tests", 0),
        needs_inspection=found("saves") == 1,
        can_give=found("gives") == 1,
    )
    return counts if counts.needs_inspection else _unchecked(counts)


def _unchecked(counts: Counts) -> Counts:
    """Return the counts of a JVM that an earlier kit has started."""
    if counts.unsaveable is None or not counts.real:
        return counts
    unchecked = max(counts.real - counts.unsaveable, 0)
    return counts._replace(unchecked=unchecked, reason_to_stay=OF_EARLIER_KIT)


def is_vacant(machine: Machine, slot: Slot, counts: Counts) -> bool:
    """Return whether a draining slot has had sessions, and has none of a real visitor."""
    # If Tomcat has never had a session, the app may keep them elsewhere.
    if counts.visitors != 0 or not (counts.live or counts.expired) or not slot.record.until:
        return False
    # A report from before the cutover may lack a login.
    report = machine.files.status(slot.runtime("/sessions"), follow_link=False)
    record = machine.files.status(f"{slot.files}/record")
    is_recent = bool(report and record and report.modified > record.modified)
    return is_recent and count_sessions(machine, slot).visitors == 0


def reason_in(report: str) -> str:
    """Return why sessions can't move."""
    return text_in(report, "stays|hidden")


def text_in(report: str, keys: str) -> str:
    """Return the value of a line, up to the first character that a terminal might act on."""
    found = re.search(rf"^(?:{keys}) ([\w -~]+)", report, re.MULTILINE)
    return found[1] if found else ""


def read_report(files: Files, path: str) -> str:
    return as_text(files.read_untrusted(path, MOST_BYTES))


def numbers_in(report: str) -> dict[str, int]:
    lines = re.findall(f"^([a-z]+) {NUMBER}$", report, re.MULTILINE)
    return {name: int(number) for name, number in lines}


def _saves_in_slot(machine: Machine, slot: Slot) -> bool:
    """Return False for a JVM of an earlier kit that reports, but saves where no start looks."""
    variables = machine.processes.environment(machine.systemd.main_process(slot.unit))
    folder = variables.get("SERVER_SERVLET_SESSION_STOREDIR")
    return "SLOT_REPORT" not in variables or folder == slot.sessions_folder
