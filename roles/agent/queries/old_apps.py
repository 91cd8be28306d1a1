"""Prints the state of the "old apps", which were started by hand rather than by the kit.

session_cluster/features/adoption/old_apps.py uses the output.
"""

from typing import NamedTuple

from roles.agent.adoption.old_apps import process_at
from roles.agent.adoption.own_unit import unit_of
from roles.agent.machine.machine import Machine


class OldPorts(NamedTuple):
    """The arguments of `main`.

    `adopted` is the folder in which the kit records the state of each old app. `old_ports` lists
    the old apps' ports, separated by spaces.
    """

    adopted: str
    old_ports: str


def main(machine: Machine, asked: OldPorts) -> None:
    files = machine.files
    for port in map(int, asked.old_ports.split()):
        folder = f"{asked.adopted}/{port}"
        if files.exists(f"{folder}/stopped"):
            machine.say(f"old_stopped {port} {files.line(f'{folder}/mb')}")
        elif process := process_at(machine, port):
            if files.exists(f"{folder}/draining"):
                machine.say(f"old_draining {port}")
            megabytes = machine.processes.megabytes(process)
            machine.say(f"old_app {port} {megabytes} {unit_of(machine, process)}")
