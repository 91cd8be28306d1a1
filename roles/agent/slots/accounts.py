"""Records what has become of the sessions of each JVM that the kit has stopped.

A run compares the JVMs at its start and at its end with these accounts. A JVM that is gone without
an account has crashed, and nobody knows how many sessions have ended with it.
"""

import json
from collections.abc import Sequence
from contextlib import suppress
from typing import NamedTuple

from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots.layout import Layout
from roles.agent.slots.saved_sessions import has_saved_none, outcome
from roles.agent.slots.slot import HostSlot, is_suspended
from roles.profile import Profile

MOST_ACCOUNTS = 30
# Ends the name of a JVM that is down.
DOWN = "-down"


class Account(NamedTuple):
    """The JVMs in `ended` have stopped, and `lost` sessions with them; None is an unknown number.

    `successor` is the JVM that serves the slot from now on, with `profile`.
    """

    number: int
    slot: str
    ended: Sequence[str]
    lost: int | None
    successor: str
    profile: Profile


def parse_account(line: str) -> Account:
    account = Account(*json.loads(line))
    return account._replace(profile=Profile(account.profile))


def account_lines(files: Files, layout: Layout) -> list[str]:
    return files.text(layout.accounts).splitlines()


def name_of_jvm(machine: Machine, slot: HostSlot, process: int) -> str:
    """Return the name of a slot's JVM. A JVM that is down has a name too, so its start shows."""
    return machine.processes.identity(process) or _down(slot)


def _down(slot: HostSlot) -> str:
    return f"{slot.name}{DOWN}"


def running_jvm(machine: Machine, slot: HostSlot) -> str:
    return name_of_jvm(machine, slot, machine.systemd.main_process(slot.unit))


def remember_jvm(machine: Machine, slot: HostSlot) -> None:
    """Note the JVM whose sessions are about to be saved, or shared with the other slot."""
    machine.files.write(slot.path("jvm"), f"{running_jvm(machine, slot)}\n")


def remembered_jvm(files: Files, slot: HostSlot) -> str:
    return files.line(slot.path("jvm")) or "unknown"


def jvm_with_sessions(machine: Machine, slot: HostSlot) -> str:
    """Return the JVM that has the slot's sessions, or during a restart the one that saved them."""
    if is_suspended(machine.files, slot):
        return remembered_jvm(machine.files, slot)
    return running_jvm(machine, slot)


def uncounted_loss(machine: Machine, slot: HostSlot) -> int | None:
    """Return the loss of a JVM that has reported no count: 0 only if it can't have had sessions."""
    is_down = jvm_with_sessions(machine, slot) == _down(slot)
    return None if slot.record.profile.saves_sessions and not is_down else 0


def loss_in_restart(machine: Machine, slot: HostSlot, uncounted: int | None) -> int | None:
    """Return how many of the saved sessions the new JVM lacks; `uncounted` if nobody can tell."""
    if sessions := outcome(machine, slot):
        return sessions.lost
    return 0 if has_saved_none(machine.files, slot) else uncounted


def note_account(
    files: Files, slot: HostSlot, ended: Sequence[str], lost: int | None, successor: str = ""
) -> None:
    lines = account_lines(files, slot.layout)[-MOST_ACCOUNTS:]
    number = parse_account(lines[-1]).number + 1 if lines else 1
    account = Account(number, slot.name, ended, lost, successor, slot.record.profile)
    # A full disk must not prevent a stop. Without the account, the loss counts as unknown.
    with suppress(OSError):
        files.write(slot.layout.accounts, "\n".join([*lines, json.dumps(account), ""]))
