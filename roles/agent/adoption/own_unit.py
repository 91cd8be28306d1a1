"""Decides whether the systemd unit in which an app lives is that app's own.

An app that a CI agent, cron or cloud-init has started stays in their unit. If it is uncertain, the
unit is not the app's: the kit then ends only the JVM.
"""

import re
from os.path import basename
from signal import SIGHUP

from roles.agent.machine.machine import Machine

SERVICE = r"^\d*:(?:name=systemd)?:(.*/([^/]*\.service))(?:/.*)?$"
# Programs that start another one, and wait for it.
WRAPPER = re.compile(
    r"(|ba|da|k|z)sh|busybox|sudo|su|runuser|flock|time|timeout|screen|tmux|tini|dumb-init"
)
# With these, a script does nothing while its app runs.
IDLE = ("sleep", "tail")


def service_around(machine: Machine, process: int) -> tuple[str, str]:
    """Return the control group and the name of the service that a process lives in, or twice ""."""
    found = re.search(SERVICE, machine.files.text(f"/proc/{process}/cgroup"), re.MULTILINE)
    return (found[1], found[2]) if found else ("", "")


def unit_of(machine: Machine, process: int) -> str:
    """Return the unit that exists only to run a process; "" if there is none."""
    group, unit = service_around(machine, process)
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
    return unit if all(_accompanies(machine, each, process) for each in others) else ""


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
    """A script's own name says nothing: agent.sh may be anything, and start may be Python."""
    return basename(machine.files.link_target(f"/proc/{process}/exe")).removesuffix(" (deleted)")


def _stops_its_processes(machine: Machine, unit: str) -> bool:
    """Return False for a unit without a main process that has only left something behind."""
    systemd = machine.systemd
    kills = systemd.value(unit, "KillMode") in ("control-group", "mixed")
    return systemd.is_active(unit) and (kills or bool(systemd.value(unit, "ExecStop")))


def _accompanies(machine: Machine, other: int, process: int) -> bool:
    """Return whether another process only writes the app's log, or passes its script's time."""
    link = machine.files.link_target
    source = link(f"/proc/{other}/fd/0")
    if source.startswith("pipe:") and source in (link(f"/proc/{process}/fd/{n}") for n in (1, 2)):
        return True
    # With nohup, the app was meant to outlive its script, which may be waiting for the next job.
    is_idle = machine.files.line(f"/proc/{other}/comm") in IDLE
    return is_idle and not machine.processes.ignores(process, SIGHUP)
