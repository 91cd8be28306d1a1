"""Bundles access to the host into one object, which tests can replace."""

from collections.abc import Callable
from typing import NamedTuple

from roles.agent.machine.clock import Clock
from roles.agent.machine.commands import Commands
from roles.agent.machine.files import Files
from roles.agent.machine.network import Network
from roles.agent.machine.processes import Processes
from roles.agent.machine.systemd import Systemd


class Machine(NamedTuple):
    """Access to a host. `say` prints a line to the control machine, or to a service's log."""

    clock: Clock
    files: Files
    commands: Commands
    systemd: Systemd
    network: Network
    processes: Processes
    say: Callable[[str], None]


def machine_of(
    clock: Clock, files: Files, commands: Commands, say: Callable[[str], None]
) -> Machine:
    """Build a Machine that uses `files` and `commands` for systemd, the network and processes."""
    return Machine(
        clock, files, commands, Systemd(commands), Network(commands), Processes(files), say
    )
