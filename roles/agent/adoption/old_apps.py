"""Finds the app that was started by hand. The folder `adopted` has:

state            `trial RUN` while that run may still go back to the old site, and then `done`
nginx/           its nginx files, under their full paths
PORT/            how to start the app of that port again: its unit, or else its command and user
PORT/draining    it keeps its visitors, until they have left
PORT/stopped     the kit has stopped it
"""

from roles.agent.earlier_formats.single_unit import PORT_OPTION
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine


def recorded_ports(files: Files, adopted: str) -> list[int]:
    return [int(name) for name in files.names(adopted) if name.isdecimal()]


def process_at(machine: Machine, port: int) -> int | None:
    """Return None if something else than a JAR that was started by hand has the port."""
    for process in machine.network.listeners(port)[:1]:
        arguments = machine.processes.arguments(process)
        # -jar may be in an @file.
        may_run_jar = any(each == "-jar" or each.startswith("@") for each in arguments)
        if may_run_jar and not any(each.startswith(PORT_OPTION) for each in arguments):
            return process
    return None
