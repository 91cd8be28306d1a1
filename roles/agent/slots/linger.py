"""Decides whether a draining slot gets the active release when `linger` ends.

The supervisor acts on this decision, and `status` shows it beforehand.
"""

from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots import out_of_redis
from roles.agent.slots.counts import Counts
from roles.agent.slots.inspection import as_last_inspected
from roles.agent.slots.slot import HostSlot, is_refused


def reason_to_keep_release(files: Files, slot: HostSlot, counts: Counts) -> str:
    """Return why a restart would harm the slot's sessions, or ""."""
    if slot.record.profile.in_redis:
        return out_of_redis.reason_to_keep_release(files, slot)
    if not slot.record.profile.saves_sessions:
        return ""
    if is_refused(files, slot):
        return "the active release has refused its sessions"
    if counts.reason_to_stay and counts.real != 0:
        return counts.reason_to_stay
    has_none_to_save = counts.are_hidden and counts.real == 0
    if counts.unsaveable == 0 or counts.needs_inspection or has_none_to_save:
        return ""
    return "its sessions can't be saved"


def foreseen_reason(machine: Machine, slot: HostSlot, counts: Counts) -> str:
    """Like `reason_to_keep_release`, but for any slot, and without running the app's code."""
    if slot.state != "draining":
        return ""
    return reason_to_keep_release(machine.files, slot, as_last_inspected(machine, slot, counts))
