"""Moves running JVMs from the systemd unit of a previous kit version into slots.

A slot is one of the app's two systemd units, blue or green. Kit versions with the state formats 1
and 2 (see roles/engine/version.py) ran all of the app's JVMs in a single unit instead. These JVMs
can't save their sessions, so they must be moved without a restart.
"""

import signal
from collections.abc import Iterator
from contextlib import contextmanager
from fnmatch import fnmatch
from os.path import dirname

from roles.agent.earlier_formats.single_unit import OldJvm, instances
from roles.agent.machine.errors import FailedError
from roles.agent.machine.machine import Machine
from roles.agent.slots.layout import Layout
from roles.agent.slots.names import PORT_OPTION
from roles.agent.slots.revisions import read_list, write_list
from roles.agent.slots.slot import HostSlot, read_slot, save_slot_record

TRANSIENT_UNITS = "/run/systemd/system"
ACCEPT_SECONDS = 10


def leave_old_unit(machine: Machine, layout: Layout) -> list[OldJvm]:
    """Record each JVM as a slot, and stop the old unit while leaving the JVMs running."""
    files = machine.files
    machine.systemd.stop(f"session-cluster-{layout.app_name}-previous")
    found = instances(machine, layout)
    for slot, _ in found:
        files.remove(dirname(slot.path("checked")))
        files.copy_folder(slot.files, slot.path("checked"))
        save_slot_record(files, slot._replace(files=slot.path("checked")), slot.record)
    # Kill any other JVM of the app. Such a JVM is left over from an interrupted deploy, and its
    # release has not passed the health checks.
    jvms = machine.commands.output("pgrep", "-u", layout.app_name, "-f", "--", PORT_OPTION)
    for stray in set(map(int, jvms.split())) - {each.process for each in found}:
        machine.processes.send(stray, signal.SIGKILL)
    # In state format 1, the unit has a private /tmp folder, which systemd deletes when the unit
    # stops. The JVM will still need the folder, so rename the folder to prevent the deletion.
    for name in files.names("/tmp"):
        if fnmatch(name, f"systemd-private-*-{layout.unit}-*"):
            files.move(f"/tmp/{name}", f"/tmp/{name}.kept")
    with _overridden(machine, layout.unit, "KillMode=none", "ExecStop=", "ExecStopPost="):
        machine.systemd.stop(layout.unit)
    files.link(layout.active_link, found[-1].slot.name)
    old_files = (f"{layout.state}/{name}" for name in ("old-instance", "starting", "started-from"))
    files.remove(f"{layout.configuration}/instance.env", *old_files)
    # Keep only revisions in the deploy history. A revision is a release plus its settings, and has
    # a dot in its name. Entries without a dot are releases without stored settings.
    revisions = [name for name in read_list(files, layout, "history") if "." in name]
    write_list(files, layout, "history", revisions)
    return [OldJvm(read_slot(files, layout, slot.name), process) for slot, process in found]


def move_into_slot(machine: Machine, slot: HostSlot, process: int) -> None:
    """Make a running JVM the main process of the slot's unit.

    The unit must be active before a process can join it. So the unit first starts with `sleep` as a
    placeholder, which is stopped once systemd has accepted the JVM.
    """
    systemd, placeholder_command = machine.systemd, "ExecStart=/bin/sleep infinity"
    with _overridden(machine, slot.unit, "ExecStart=", placeholder_command, "NotifyAccess=all"):
        systemd.require_start(slot.unit)
        placeholder = systemd.main_process(slot.unit)
        machine.processes.join_unit(process, slot.unit, member=placeholder)
        notify = ("NOTIFY_SOCKET=/run/systemd/notify", "systemd-notify", f"--pid={process}")
        machine.commands.require("env", *notify)
        if not machine.clock.wait_for(
            lambda: systemd.main_process(slot.unit) == process, ACCEPT_SECONDS
        ):
            raise FailedError(f"systemd did not accept process {process} for {slot.unit}")
        machine.processes.send(placeholder, signal.SIGTERM)


@contextmanager
def _overridden(machine: Machine, unit: str, *options: str) -> Iterator[None]:
    path = f"{TRANSIENT_UNITS}/{unit}.d/zzz-upgrade.conf"
    machine.files.make_folder(dirname(path))
    machine.files.write(path, "\n".join(["[Service]", *options, ""]), 0o644)
    machine.systemd.reload()
    yield
    machine.files.remove(path)
    machine.systemd.reload()
