"""All that the agent can reach of its host, in one value."""

from collections.abc import Callable
from typing import NamedTuple

from roles.agent.machine.clock import Clock
from roles.agent.machine.commands import Commands
from roles.agent.machine.files import Files
from roles.agent.machine.network import Network
from roles.agent.machine.processes import Processes
from roles.agent.machine.systemd import Systemd


class Machine(NamedTuple):
    """A host; `say` prints a line for the run, or for a service's log."""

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
    """Return a host whose other parts are reached through its files and commands."""
    return Machine(
        clock, files, commands, Systemd(commands), Network(commands), Processes(files), say
    )
