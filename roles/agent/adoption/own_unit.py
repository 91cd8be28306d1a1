"""Decides whether a systemd unit exists only to run an app, so that the kit may stop the unit.

A program such as a CI agent, cron or cloud-init may have started the app inside that program's
unit. Stopping the unit would then stop the program too. When in doubt, the kit stops only the JVM.
"""

import re
from os.path import basename
from signal import SIGHUP

from roles.agent.machine.machine import Machine

SERVICE = r"^\d*:(?:name=systemd)?:(.*/([^/]*\.service))(?:/.*)?$"
# Programs that only start a child process and wait for it.
WRAPPER = re.compile(
    r"(|ba|da|k|z)sh|busybox|sudo|su|runuser|flock|time|timeout|screen|tmux|tini|dumb-init"
)
# Programs that a start script runs only to stay alive while the app runs.
IDLE = ("sleep", "tail")


def containing_service(machine: Machine, process: int) -> tuple[str, str]:
    """Return the control group and name of the service that contains a process, or ("", "")."""
    found = re.search(SERVICE, machine.files.text(f"/proc/{process}/cgroup"), re.MULTILINE)
    return (found[1], found[2]) if found else ("", "")


def unit_of(machine: Machine, process: int) -> str:
    """Return the unit that exists only to run a process; "" if there is none."""
    group, unit = containing_service(machine, process)
    is_of_the_system = group.endswith(f".slice/{unit}") and "/system.slice/" in group
    if not is_of_the_system or unit == "rc-local.service" or unit.startswith("session-cluster-"):
        return ""
    main = machine.systemd.main_process(unit)
    if main == process:
        return unit
    parents = _parents_in(machine, group)
    starters = _ancestors(parents, process)
    is_tied_to_unit = main in starters if main else _stops_its_processes(machine, unit)
    if not is_tied_to_unit or not all(WRAPPER.fullmatch(_program(machine, e)) for e in starters):
        return ""
    others = [
        each
        for each in parents
        if each not in (process, *starters) and process not in _ancestors(parents, each)
    ]
    return unit if all(_is_logger_or_idle(machine, each, process) for each in others) else ""


def _parents_in(machine: Machine, group: str) -> dict[int, int]:
    """Return the parent of each process in a control group."""
    listed = machine.commands.output("sh", "-c", 'grep -lsF -- "$0" /proc/[0-9]*/cgroup', group)
    members = [int(each) for each in re.findall(r"\d+", listed)]
    processes = machine.processes
    return {each: processes.parent(each) for each in members if not processes.has_ended(each)}


def _ancestors(parents: dict[int, int], process: int) -> list[int]:
    parent = parents.get(process, 0)
    return [parent, *_ancestors(parents, parent)] if parent in parents else []


def _program(machine: Machine, process: int) -> str:
    """Return the name of a process's executable, which for a script is the interpreter.

    The name of a script would not show whether it is a shell wrapper or, say, a Python program.
    """
    return basename(machine.files.link_target(f"/proc/{process}/exe")).removesuffix(" (deleted)")


def _stops_its_processes(machine: Machine, unit: str) -> bool:
    """Return whether a unit is active, and either kills its processes or has an ExecStop."""
    systemd = machine.systemd
    kills = systemd.value(unit, "KillMode") in ("control-group", "mixed")
    return systemd.is_active(unit) and (kills or bool(systemd.value(unit, "ExecStop")))


def _is_logger_or_idle(machine: Machine, other: int, process: int) -> bool:
    """Return whether `other` only reads the app's output, or keeps the start script alive."""
    link = machine.files.link_target
    source = link(f"/proc/{other}/fd/0")
    if source.startswith("pipe:") and source in (link(f"/proc/{process}/fd/{n}") for n in (1, 2)):
        return True
    # A `sleep` or `tail` in the unit can have two origins:
    # - The app's start script runs it to stay alive. Stopping the unit is safe.
    # - A CI agent has started the app with nohup, and now sleeps until its next job. Stopping the
    #   unit would kill the CI agent.
    # nohup makes the app ignore SIGHUP, so treat an ignored SIGHUP as the second case.
    is_idle = machine.files.line(f"/proc/{other}/comm") in IDLE
    return is_idle and not machine.processes.ignores(process, SIGHUP)
