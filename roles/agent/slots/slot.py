"""Reads the state of an app server's slots: its two JVM instances, blue and green.

Each slot runs a revision, which is a release plus its settings. The state is stored in the folder
`layout.slots`, which has the following entries. NAME is blue or green.

active            a link to the slot that gets new visitors; the other slot is draining or empty
accounts          what has become of the sessions of the last JVMs that were stopped (accounts.py)
side-by-side      exists if the app is known to run in both slots at once
NAME/checked/     the revision that has passed the health checks in this slot, and the `SlotRecord`
NAME/suspended    exists during a restart, and contains the ID of the deploy that restarts the slot
NAME/saved        how many sessions the stopped JVM has saved, and how many of them are damaged
NAME/jvm          the JVM that has last saved the slot's sessions, or begun to share them
NAME/candidate/   the new revision, until it has passed the health checks
NAME/former/      a temporary name for the old checked/ folder while candidate/ replaces it
NAME/refused      exists if the active revision could not take over this slot's sessions
NAME/bypassed     exists if this slot's visitors use the active slot (outside_logins.py)
NAME/lost         how many sessions were lost when the supervisor service stopped or restarted a JVM

The supervisor service is the kit's background process that monitors the slots.
"""

import re
from os.path import basename, dirname
from typing import NamedTuple

from roles.agent.machine.files import Files
from roles.agent.slots.layout import Layout
from roles.agent.slots.names import SLOTS, State, other_slot
from roles.profile import Profile

BYPASSED = "bypassed"


class SlotRecord(NamedTuple):
    """The persistent state of a slot.

    `until` is the deadline for draining this slot, as a Unix time. `drained_by` is the ID of the
    deploy that set the deadline. The supervisor service sets `is_past` when it handles the expired
    deadline.

    nginx routes a session to the slot whose `id` is in the visitor's cookie. A slot can also serve
    sessions that it didn't create. nginx routes those sessions by `families` and `prefixes`.
    """

    revision: str = ""
    profile: Profile = Profile.NONE
    id: str = ""
    port: int = 0
    start_mb: int = 0
    until: int = 0
    is_past: bool = False
    drained_by: str = ""
    # The earlier slots whose sessions this slot has taken over. The value is a comma-separated list
    # with the first six characters of each earlier slot's ID.
    families: str = ""
    # When a site switches from Redis to in-memory sessions, the kit divides the existing sessions
    # among the app servers. For example, the slot with the prefixes "048c" gets every session whose
    # ID begins with 0, 4, 8 or c.
    prefixes: str = ""

    @property
    def ids(self) -> list[str]:
        return [self.id, *self.families.split(",")]

    def text(self) -> str:
        values = {**self._asdict(), "is_past": "yes" if self.is_past else ""}
        return "".join(f"{_key_of(name)}={value}\n" for name, value in values.items())


def _key_of(field: str) -> str:
    return "slot_store" if field == "profile" else f"slot_{field}"


def parse_record(text: str) -> SlotRecord:
    given = dict(line.partition("=")[::2] for line in text.splitlines())
    defaults = SlotRecord._field_defaults.items()
    return SlotRecord(
        *(type(default)(given.get(_key_of(key)) or default) for key, default in defaults)
    )


class HostSlot(NamedTuple):
    """A slot on this host. `files` is the path of the folder that stores the slot's revision.

    `unit_file`, `environment` and `properties` are the paths of the installed copies of the
    revision's files. systemd and the JVM read these copies.
    """

    layout: Layout
    name: str
    state: State
    record: SlotRecord
    files: str
    unit: str
    unit_file: str
    environment: str
    properties: str

    def path(self, name: str) -> str:
        """Return the path of an entry in the slot's folder."""
        return f"{self.layout.slots}/{self.name}/{name}"

    def runtime(self, suffix: str) -> str:
        """Return the path of one of the slot's runtime files, which a reboot deletes."""
        return f"{self.layout.slot_runtime}@{self.name}{suffix}"

    @property
    def app_files(self) -> str:
        return f"{self.layout.configuration}/{self.name}.files"

    @property
    def sessions_folder(self) -> str:
        return f"{self.layout.saved_sessions}@{self.name}"


def read_slot(files: Files, layout: Layout, name: str, folder: str = "checked") -> HostSlot:
    revision, unit = f"{layout.slots}/{name}/{folder}", f"{layout.app_name}@{name}.service"
    record = files.text(f"{revision}/record")
    state: State = "empty"
    if record:
        state = "active" if basename(files.link_target(layout.active_link)) == name else "draining"
    unit_file, settings = f"{dirname(layout.unit_file)}/{unit}", f"{layout.configuration}/{name}"
    installed = (unit_file, f"{settings}.env", f"{settings}.yml")
    return HostSlot(layout, name, state, parse_record(record), revision, unit, *installed)


def read_slots(files: Files, layout: Layout) -> list[HostSlot]:
    return [read_slot(files, layout, name) for name in SLOTS]


def read_other(files: Files, slot: HostSlot) -> HostSlot:
    return read_slot(files, slot.layout, other_slot(slot.name))


def save_slot_record(files: Files, slot: HostSlot, record: SlotRecord) -> HostSlot:
    """Write a slot's record, and return the updated slot."""
    files.write(f"{slot.files}/record", record.text())
    return slot._replace(record=record)


def user_in(unit: str) -> str:
    """Return the value of User= in the text of a unit file."""
    found = re.search(r"^User=(.*)", unit, re.MULTILINE)
    return found[1] if found else ""


def is_suspended(files: Files, slot: HostSlot) -> bool:
    return files.exists(slot.path("suspended"))


def is_refused(files: Files, slot: HostSlot) -> bool:
    return files.exists(slot.path("refused"))


def is_bypassed(files: Files, slot: HostSlot) -> bool:
    return slot.state == "draining" and files.exists(slot.path(BYPASSED))


def is_standby(files: Files, slot: HostSlot) -> bool:
    """Return whether a slot is draining, and both slots keep their sessions outside the JVM.

    The active slot then serves all visitors, and nginx's upstream omits the draining slot.
    """
    if is_bypassed(files, slot):
        return True
    if slot.state != "draining" or not slot.record.profile.in_redis:
        return False
    other = read_other(files, slot)
    return other.state == "active" and other.record.profile.in_redis
