"""Reads the session counts of a slot (the blue or green JVM).

The kit's Java library runs inside the app and writes the counts to a file (library/README.md). The
app could write anything into that file, so only numbers and printable text are accepted.
"""

import re
from typing import NamedTuple

from roles.agent.earlier_formats.in_slots.old_libraries import as_report_lines
from roles.agent.machine.files import Files, as_text
from roles.agent.machine.machine import Machine
from roles.agent.slots.description import follows_orders, read_description
from roles.agent.slots.slot import HostSlot, is_refused, read_slots

MOST_BYTES = 2048
# A JVM rewrites its report every second, so this is long enough to get a new one.
REPORT_SECONDS = 2
NUMBER = "(0|[1-9][0-9]{0,9})"
# How a JVM reports that it can hand its in-memory sessions over.
HANDOVER_VERSION = 2
# Spring Session's repositories whose sessions are in a database or in Redis.
STORE_OUTSIDE_JVM = r"(Reactive)?(Jdbc|Mongo|Redis)(Indexed|Operations)?SessionRepository"
OF_EARLIER_KIT = "an earlier version of the kit has started its JVM"


class Counts(NamedTuple):
    """A JVM's session counts; None means unknown.

    `loaded` counts the sessions that the JVM loaded from disk at its start. `unsaveable` counts the
    sessions that would not survive serialization. If the JVM doesn't save sessions at shutdown,
    `unsaveable` is None. `tests` counts the live sessions that the kit's test requests created.
    """

    loaded: int | None = None
    live: int | None = None
    expired: int | None = None
    unsaveable: int | None = None
    # True if the app manages sessions outside Tomcat, where neither the library nor Actuator can
    # count them. `live` is then 0 if no visitor's session is in the JVM's memory, and else None.
    are_hidden: bool = False
    # The number of open requests plus the number of real visitors' sessions.
    visitors: int | None = None
    can_share: bool = False
    reason_to_stay: str = ""
    tests: int = 0
    # True if the JVM saves its sessions at shutdown, but `unsaveable` is still unknown. To get that
    # number, inspection.py makes the JVM serialize a sample of its sessions.
    needs_inspection: bool = False
    # The number of sessions that weren't inspected, for example because they were busy or too
    # large.
    unchecked: int = 0
    # The total size of the sessions, according to an inspection.
    kilobytes: int = 0
    # True if the JVM can send its sessions to a slot that stores them in Redis (into_redis.py).
    can_give: bool = False
    # At most this many sessions have OAuth2 tokens in the JVM's memory, which no restart keeps.
    with_tokens: int = 0

    @property
    def real(self) -> int | None:
        """The number of live sessions, excluding the kit's test sessions."""
        return None if self.live is None else max(self.live - self.tests, 0)


def count_sessions(machine: Machine, slot: HostSlot) -> Counts:
    written = read_report(machine.files, slot.runtime("/sessions"))
    report = as_report_lines(machine, slot.unit, slot.sessions_folder, written)
    found = numbers_in(report).get
    if report.startswith("hidden "):
        live = 0 if _has_none_in_memory(machine.files, slot, found("empty")) else None
        return Counts(
            live=live,
            are_hidden=True,
            visitors=found("visitors"),
            can_share=found("empty") == 1 and found("handover") == HANDOVER_VERSION,
            reason_to_stay=reason_in(report),
        )
    counts = Counts(
        found("loaded"),
        found("live"),
        found("expired"),
        visitors=found("visitors"),
        reason_to_stay=reason_in(report),
        tests=found("tests", 0),
    )
    saves = found("saves") == 1
    if not follows_orders(machine.files, slot):
        return _uninspected(counts._replace(unsaveable=found("unsaveable", 0 if saves else None)))
    return counts._replace(
        can_share=found("handover") == HANDOVER_VERSION,
        needs_inspection=saves,
        can_give=found("gives") == 1,
        # Tokens are the only reason to stay that a report has. An inspection counts them.
        with_tokens=(counts.real or 0) if counts.reason_to_stay else 0,
    )


def _has_none_in_memory(files: Files, slot: HostSlot, is_empty: int | None) -> bool:
    """Return whether a JVM with hidden sessions can stop without ending one.

    A slot that uses the kit's Redis gets no count, because its sessions are counted in Redis.
    """
    if not slot.record.profile.saves_sessions or _has_unseen_logins(files, slot):
        return False
    if is_empty is not None:
        return is_empty == 1
    # A JVM that kit 0.7.0 has started only names its store.
    return names_store_outside(files, slot)


def _has_unseen_logins(files: Files, slot: HostSlot) -> bool:
    """Return whether a login from a JVM with hidden sessions has failed on the server's other JVM.

    Both JVMs may then have logins that the library can't see.
    """
    refused = (each for each in read_slots(files, slot.layout) if is_refused(files, each))
    reports = (read_report(files, each.runtime("/sessions")) for each in refused)
    return any(report.startswith("hidden ") for report in reports)


def names_store_outside(files: Files, slot: HostSlot) -> bool:
    description = read_description(files, slot)
    return bool(description and re.fullmatch(STORE_OUTSIDE_JVM, description.sessions))


def count_remaining_sessions(machine: Machine, slot: HostSlot) -> Counts:
    """Count the sessions that a stop would end.

    The last report may still include sessions that have just moved into Redis.
    """
    machine.clock.wait_for(lambda: not count_sessions(machine, slot).real, REPORT_SECONDS)
    return count_sessions(machine, slot)


def _uninspected(counts: Counts) -> Counts:
    """Complete the counts of a JVM that gets no orders. A restart may damage any session."""
    if counts.unsaveable is None or not counts.real:
        return counts
    unchecked = max(counts.real - counts.unsaveable, 0)
    return counts._replace(unchecked=unchecked, reason_to_stay=OF_EARLIER_KIT)


def is_vacant(machine: Machine, slot: HostSlot, counts: Counts) -> bool:
    """Return whether a draining slot is known to have no real visitors left."""
    # Trust `visitors == 0` only if Tomcat has counted at least one live or expired session. If
    # Tomcat has never had a session, the app may be storing its visitors' sessions elsewhere.
    if counts.visitors != 0 or not (counts.live or counts.expired) or not slot.record.until:
        return False
    # Trust only a report that was written after draining began. A visitor may have logged in just
    # before the cutover, and an older report would lack that session. The slot's state file
    # (`record`) is rewritten when draining begins, so compare the two files' modification times.
    report = machine.files.status(slot.runtime("/sessions"), follow_link=False)
    record = machine.files.status(f"{slot.files}/record")
    is_recent = bool(report and record and report.modified > record.modified)
    return is_recent and count_sessions(machine, slot).visitors == 0


def reason_in(report: str) -> str:
    """Return the report's explanation of why sessions can't move to another JVM, or ""."""
    return text_in(report, "stays|hidden")


def text_in(report: str, keys: str) -> str:
    """Return the value of the first `key value` line whose key matches the regex `keys`.

    The value is cut at the first control character, so that it is safe to print.
    """
    found = re.search(rf"^(?:{keys}) ([\w -~]+)", report, re.MULTILINE)
    return found[1] if found else ""


def read_report(files: Files, path: str) -> str:
    return as_text(files.read_untrusted(path, MOST_BYTES))


def numbers_in(report: str) -> dict[str, int]:
    lines = re.findall(f"^([a-z]+) {NUMBER}$", report, re.MULTILINE)
    return {name: int(number) for name, number in lines}
