"""Carries out one action of an adoption, in which the kit takes over a hand-made site.

session_cluster/features/adoption/actions.py requests the actions.
"""

import json
from typing import NamedTuple

from roles.agent.adoption.old_apps import OldAppControl
from roles.agent.adoption.way_back import (
    Adoption,
    old_apps,
    restore_nginx,
    start_old_apps,
    stop_slots,
)
from roles.agent.machine.errors import FailedError
from roles.agent.machine.machine import Machine
from roles.agent.slots.layout import Layout

ROLLBACK_ACTIONS = {"start_old": start_old_apps, "stop_slots": stop_slots}


class AdoptionOrder(NamedTuple):
    """The action to carry out, and its inputs.

    The guard_* fields describe the guard service. This service runs on the host, and restores the
    hand-made site if the deploy dies.
    """

    action: str
    lock_id: str
    old_ports: str
    guard_program: str
    guard_unit_file: str
    guard_unit_text: str
    # The nginx files that "restore_nginx" must write with new content, instead of restoring their
    # originals. These files also configure other sites, whose changes since the adoption must be
    # kept. The format is JSON, {path: content}, with each file's bytes decoded as Latin-1.
    revised_files: str


def main(machine: Machine, layout: Layout, adoption: Adoption, order: AdoptionOrder) -> None:
    files, trial = machine.files, f"trial {order.lock_id}\n"
    if order.action == "begin":
        files.make_folder(adoption.adopted, 0o700)
        for port in order.old_ports.split():
            OldAppControl(machine, adoption.adopted, int(port)).record()
        files.write(adoption.state_file, trial)
        _start_guard(machine, adoption, order)
    elif order.action == "confirm":
        if files.text(adoption.state_file) != trial:
            raise FailedError(
                "the host has restored the old site, because this run did not renew its deploy "
                "lock in time"
            )
        files.write(adoption.state_file, "done\n")
    elif order.action == "drain_old":
        for app in old_apps(machine, adoption):
            app.drain()
        _start_guard(machine, adoption, order)
    elif order.action == "stop_old":
        for app in old_apps(machine, adoption):
            app.stop()
    elif order.action == "restore_nginx":
        texts = json.loads(order.revised_files).items()
        restore_nginx(
            machine, layout, adoption, {path: text.encode("latin-1") for path, text in texts}
        )
    elif order.action == "end":
        files.remove(adoption.state_file)
    else:
        ROLLBACK_ACTIONS[order.action](machine, layout, adoption)


def _start_guard(machine: Machine, adoption: Adoption, order: AdoptionOrder) -> None:
    machine.files.write(f"{adoption.adopted}/guard.py", order.guard_program)
    machine.files.write(order.guard_unit_file, order.guard_unit_text, 0o644)
    machine.systemd.reload()
    machine.systemd.enable(adoption.guard_unit)
    machine.systemd.restart(adoption.guard_unit)
