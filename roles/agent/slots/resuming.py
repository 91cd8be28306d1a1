"""Decides whether a slot resumes its sessions after a reboot or a manual restart.

At each orderly stop outside a handover or a swap, the library leaves the sessions in resume.ser,
and their number in resume.count. The next JVM deletes both before it opens its port, and loads the
sessions only if this module has allowed that.

While a slot is down, nginx sends its visitors to any active slot. A logout there doesn't reach the
saved session, which would be valid again after the start. So only the active slot of a site's only
app server resumes its sessions.
"""

from contextlib import suppress

from roles.agent.limits import SAVED_SESSIONS_SECONDS
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots.slot import HostSlot

SESSIONS, COUNT = "resume.ser", "resume.count"


def resume_permit(slot: HostSlot) -> str:
    """Return the file that allows a slot's next JVM to resume, if it exists; "" if none can."""
    is_active = slot.state == "active" and slot.files == slot.path("checked")
    return slot.layout.only_server_marker if is_active else ""


def has_sessions_to_resume(machine: Machine, slot: HostSlot) -> bool:
    permit = resume_permit(slot)
    status = machine.files.status(f"{slot.sessions_folder}/{SESSIONS}", follow_link=False)
    if not (permit and status and machine.files.exists(permit)):
        return False
    return machine.clock.now() - status.modified < SAVED_SESSIONS_SECONDS


def discard_resumable(files: Files, slot: HostSlot) -> None:
    for name in (SESSIONS, COUNT):
        with suppress(OSError):
            files.remove(f"{slot.sessions_folder}/{name}")
