"""Frees a draining slot whose visitors' logins live outside the JVM, for example in a database.

A run first shows that a login from the slot works on the active slot, and reloads nginx without the
slot. The slot is then "bypassed": it only stands by for a rollback, until that run ends.
"""

from roles.agent.machine.machine import Machine
from roles.agent.slots.counts import count_sessions
from roles.agent.slots.names import families_of, merged_prefixes
from roles.agent.slots.slot import BYPASSED, HostSlot, read_other, save_slot_record

# A JVM rewrites its report every second, unless it is very busy.
NEW_REPORT_SECONDS = 5
HAS_SESSIONS = "a session may have begun in its memory"


def reason_to_drain(machine: Machine, slot: HostSlot) -> str:
    """Return why visitors still need the slot, or ""."""
    return "" if count_sessions(machine, slot).real == 0 else HAS_SESSIONS


def stand_by(machine: Machine, slot: HostSlot) -> str:
    """Record that nginx bypasses the slot; return why nginx must not, or "".

    A visitor may have got an in-memory session just before the reload, so wait for a new report.
    """
    files, began = machine.files, machine.clock.now()

    def has_new_report() -> bool:
        report = files.status(slot.runtime("/sessions"), follow_link=False)
        return report is not None and report.modified > began

    if not machine.clock.wait_for(has_new_report, NEW_REPORT_SECONDS):
        return "its JVM no longer reports whether it has sessions"
    if reason := reason_to_drain(machine, slot):
        return reason
    # The logins may be on this server's disk, so the slots' visitors must stay on this server.
    pair = (slot, read_other(files, slot))
    families = ",".join(families_of(name for each in pair for name in each.record.ids))
    prefixes = merged_prefixes(*(each.record.prefixes for each in pair))
    for each in pair:
        save_slot_record(files, each, each.record._replace(families=families, prefixes=prefixes))
    files.write(slot.path(BYPASSED), "")
    return ""
