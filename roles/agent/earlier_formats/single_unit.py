"""Finds an app server's JVMs if its state files have format 1 or 2, from previous kit versions.

These formats have a single systemd unit, with a main JVM and possibly an older, draining JVM. This
module presents each JVM as a slot (the blue or green JVM instance of the current format), so that
callers can treat all formats alike.
"""

from typing import NamedTuple

from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots.environment_file import read_environment
from roles.agent.slots.fingerprint import installed_fingerprint, sum_of
from roles.agent.slots.layout import Layout
from roles.agent.slots.names import PORT_OPTION, State
from roles.agent.slots.revisions import healthy_revision, visible_names
from roles.agent.slots.slot import HostSlot, SlotRecord


class OldJvm(NamedTuple):
    """The PID of a JVM, and the slot that the JVM corresponds to in the current format."""

    slot: HostSlot
    process: int


def has_earlier_format(files: Files, layout: Layout) -> bool:
    return not files.exists(layout.active_link) and files.exists(f"{layout.healthy}/environment")


def instances(machine: Machine, layout: Layout) -> list[OldJvm]:
    """Return the JVMs; the active one comes last."""
    files, main = machine.files, machine.systemd.main_process(layout.unit)
    options = (each for each in machine.processes.arguments(main) if each.startswith(PORT_OPTION))
    port = (
        next(options, "").removeprefix(PORT_OPTION)
        or read_environment(files, f"{layout.configuration}/instance.env").value("SERVER_PORT")
        or read_environment(files, f"{layout.healthy}/environment").value("SERVER_PORT")
    )
    revision = healthy_revision(files, layout) or "healthy"
    active = _as_slot(files, layout, "active", layout.healthy, SlotRecord(revision, port=int(port)))
    return [*_older_instance(machine, layout, main), OldJvm(active, main)]


def _older_instance(machine: Machine, layout: Layout, main: int) -> list[OldJvm]:
    files = machine.files
    words = files.text(f"{layout.state}/old-instance").split()
    old = {name: value.strip("'\"") for name, _, value in (word.partition("=") for word in words)}
    process, port, until = (int(old.get(f"old_{key}") or 0) for key in ("process", "port", "until"))
    if process in (0, main) or process not in machine.network.listeners(port):
        return []
    matching = (
        name
        for name in visible_names(files, layout.revisions)
        if files.line(f"{layout.revisions}/{name}/fingerprint") == old.get("old_fingerprint")
    )
    revision = next(matching, "") or files.line(f"{layout.state}/previous")
    record, folder = SlotRecord(revision, port=port, until=until), f"{layout.revisions}/{revision}"
    return [OldJvm(_as_slot(files, layout, "draining", folder, record), process)]


def _as_slot(
    files: Files, layout: Layout, state: State, folder: str, record: SlotRecord
) -> HostSlot:
    environment = read_environment(files, f"{folder}/environment")
    first_port = read_environment(files, f"{layout.healthy}/environment").value("SERVER_PORT")
    is_second = str(record.port) != first_port
    # Compute the slot's ID as the previous kit version did. Visitors already have that ID in their
    # affinity cookies, which nginx uses to route them to this JVM.
    address = environment.value("SERVER_ADDRESS")
    identity = f"{address}:{record.port}" if is_second else address
    record = record._replace(profile=environment.profile, id=sum_of(identity)[:8])
    installed = (f"{folder}/{name}" for name in ("unit", "environment", "properties"))
    return HostSlot(
        layout, "green" if is_second else "blue", state, record, folder, layout.unit, *installed
    )


def runs_healthy_revision(files: Files, layout: Layout) -> bool:
    """Return whether the app runs the release and settings that last passed the health checks.

    The result is False if a deploy restarted the app and was interrupted before these checks.
    """
    installed = installed_fingerprint(files, layout, layout.unit_file)
    is_unchanged = installed == files.line(f"{layout.healthy}/fingerprint")
    # Changed files don't always mean that the app was restarted. A previous kit version also
    # installed new files to start a second JVM beside the main JVM. The marker file `starting`
    # shows that such a deploy was interrupted. The main JVM then still runs the healthy release.
    return is_unchanged or files.exists(f"{layout.state}/starting")
