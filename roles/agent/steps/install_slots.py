"""Installs the files that both slots (the blue and green JVM) share.

Also upgrades the state and the slots that a previous kit version has left on the host.
"""

from os.path import dirname
from typing import NamedTuple

from roles.agent.earlier_formats.first_version import convert_first_version
from roles.agent.earlier_formats.into_slots import leave_old_unit, move_into_slot
from roles.agent.earlier_formats.single_unit import has_earlier_format, runs_healthy_revision
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots.candidate import decoded_files
from roles.agent.slots.installing import (
    install_drop_ins,
    install_slot,
    install_variables,
    temporary_folder_of,
)
from roles.agent.slots.layout import Layout
from roles.agent.slots.slot import HostSlot, is_suspended, read_slots


class Shared(NamedTuple):
    """The shared files to install and to delete.

    `texts` has one line for each file to install, with the path and the base64-encoded content.
    `earlier_shared_paths` lists the obsolete files of previous kit versions, which are deleted.
    """

    texts: str
    earlier_shared_paths: str


def main(machine: Machine, layout: Layout, shared: Shared) -> None:
    files, instances, is_checked = machine.files, [], True
    if has_earlier_format(files, layout):
        convert_first_version(files, layout)
        is_checked = runs_healthy_revision(files, layout)
        files.make_folder(layout.slots, 0o700)
        instances = leave_old_unit(machine, layout)
    elif not files.exists(layout.slots):
        # The host has no record of a successful deploy. So any JVM in the app's unit has never
        # passed a health check, and can be stopped.
        machine.systemd.stop(layout.unit)
    _install(files, layout, shared.texts)
    for slot, process in instances:
        install_slot(files, slot)
        if process:
            move_into_slot(machine, slot, process)
    if not is_checked:
        files.write(instances[-1].slot.runtime(".sum"), "unknown\n", 0o644)
    # Previous kit versions pointed a slot's environment variables at /etc/APP/slot.properties,
    # which is deleted below, and mounted /tmp in a drop-in that has just been replaced. Rewrite the
    # slot's own files, so that it can still start after a crash or a reboot.
    for slot in read_slots(files, layout):
        if slot.state != "empty" and not is_suspended(files, slot):
            install_variables(files, slot)
            install_drop_ins(files, slot)
        if slot.state == "active":
            _share_temporary_files(files, slot)
    files.remove(*shared.earlier_shared_paths.split())
    machine.systemd.enable(layout.unit)
    machine.systemd.require_start(layout.unit)
    machine.systemd.restart(layout.supervisor_unit, wait=False)


def _share_temporary_files(files: Files, slot: HostSlot) -> None:
    """Turn the /tmp that a previous kit version gave this slot alone into that of both slots.

    The running JVM's mount follows the rename.
    """
    own, shared = f"{slot.layout.app_temporary}@{slot.name}", temporary_folder_of(files, slot)
    if files.is_folder(own) and not files.exists(shared):
        files.move(own, shared)


def _install(files: Files, layout: Layout, texts: str) -> None:
    files.make_folder(layout.slots, 0o700)
    files.make_folder(layout.configuration)
    for path, content in decoded_files(texts).items():
        files.make_folder(dirname(path))
        files.write(path, content, 0o644)
    # Make the drop-ins of APP.service apply to both slots' units (APP@.service). The link's target
    # is absolute, because systemd 252 ignores a relative link.
    files.link(f"{layout.unit_file.removesuffix('.service')}@.service.d", f"{layout.unit_file}.d")
