"""Reads how many sessions a slot has (library/README.md).

The app writes these files, so they are read with care, and only numbers are accepted.
"""

import re
from typing import NamedTuple

from roles.agent.machine.files import Files, as_text
from roles.agent.machine.machine import Machine
from roles.agent.slots.slot import Slot

MOST_BYTES = 1024
NUMBER = "(0|[1-9][0-9]{0,9})"
# A JVM that an earlier kit has started writes one line: loaded, live, expired, unsaveable among
# the first OLD_SAMPLE, and whether Tomcat saves.
OLD_REPORT = f"{NUMBER} {NUMBER} {NUMBER} {NUMBER} (true|false)$"
OLD_SAMPLE = 200


class Counts(NamedTuple):
    """Numbers of sessions; None is unknown. `unsaveable` is None if none can be saved."""

    loaded: int | None = None
    live: int | None = None
    expired: int | None = None
    unsaveable: int | None = None
    # The app keeps sessions of its own, which Tomcat's metrics don't count either.
    are_hidden: bool = False


def count_sessions(machine: Machine, slot: Slot) -> Counts:
    report = read_report(machine.files, slot.runtime("/sessions"))
    if old := re.match(OLD_REPORT, report, re.MULTILINE):
        loaded, live, expired, sampled = map(int, old.groups()[:4])
        unsaveable = sampled * max(live, OLD_SAMPLE) // OLD_SAMPLE
        saves = old[5] == "true" and _saves_in_slot(machine, slot)
        return Counts(loaded, live, expired, unsaveable if saves else None)
    found = numbers_in(report).get
    are_hidden = report.startswith("hidden ")
    return Counts(found("loaded"), found("live"), found("expired"), found("unsaveable"), are_hidden)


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
