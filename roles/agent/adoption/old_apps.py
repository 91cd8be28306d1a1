"""Finds the app that was started by hand. The folder `adopted` has:

state            `trial RUN` while that run may still go back to the old site, and then `done`
nginx/           its nginx files, under their full paths
PORT/            how to start the app of that port again: its unit, or else its command and user
PORT/draining    it keeps its visitors, until they have left
PORT/stopped     the kit has stopped it
"""

import re

from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots.earlier_formats import PORT_OPTION

SERVICE = r"^\d*:(?:name=systemd)?:.*/system\.slice/(?:.*/)?([^/]*\.service)$"
# The names of processes that only start the app.
WRAPPER = r"(|ba|da|.*\.)sh|start.*|run.*"


def recorded_ports(files: Files, adopted: str) -> list[int]:
    return [int(name) for name in files.names(adopted) if name.isdecimal()]


def process_at(machine: Machine, port: int) -> int | None:
    """Return None if something else than a JAR that was started by hand has the port."""
    for process in machine.network.listeners(port)[:1]:
        arguments = machine.processes.arguments(process)
        if "-jar" in arguments and not any(each.startswith(PORT_OPTION) for each in arguments):
            return process
    return None


def unit_of(machine: Machine, process: int) -> str:
    """Return "" if the process only lives in the unit of what has started it, such as cron."""
    found = re.search(SERVICE, machine.files.text(f"/proc/{process}/cgroup"), re.MULTILINE)
    if not found or found[1] == "rc-local.service" or found[1].startswith("session-cluster-"):
        return ""
    main = machine.systemd.main_process(found[1])
    is_own = main in (process, 0) or re.fullmatch(WRAPPER, machine.files.line(f"/proc/{main}/comm"))
    return found[1] if is_own else ""
