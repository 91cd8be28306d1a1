"""Finds, stops and restarts the old app when the kit adopts (takes over) a hand-made site.

The old app's files are never changed. The kit records the adoption's state in the folder `adopted`,
which contains:

state            `trial ID` while the deploy with that ID may still roll back, and then `done`
nginx/           the old site's nginx files, under their full paths
PORT/            how to restart the app on that port: its unit, or else its command and user
PORT/draining    exists while the old app serves only its remaining visitors
PORT/stopped     exists if the kit has stopped the old app
"""

import re
import signal
from typing import NamedTuple

from roles.agent.adoption.own_unit import unit_of
from roles.agent.limits import OLD_STOP_SECONDS
from roles.agent.machine.machine import Machine
from roles.agent.slots.names import PORT_OPTION

# A script that restarts an old app that has no systemd unit. The script starts as root in the
# folder PORT/. It reads the app's environment from a file, so that no process list shows the
# values.
#
# The app's user controls that environment, and could use LD_PRELOAD to run code as root. So the
# script switches to the app's user before it applies the environment.
LAUNCHER = """import os, pwd, signal
for each in signal.SIGPIPE, signal.SIGXFSZ: signal.signal(each, signal.SIG_DFL)
def read(name): return open(name, "rb").read()
command, (user, group) = read("cmdline").split(bytes(1))[:-1], map(int, read("ids").split())
lines = read("environ").split(bytes(1))
variables = dict(each.split(b"=", 1) for each in lines if each.find(b"=") > 0)
folder = read("cwd")[:-1]
if os.path.exists("umask"): os.umask(int(read("umask"), 8))
os.chdir(folder)
os.initgroups(pwd.getpwuid(user).pw_name, group)
os.setgid(group)
os.setuid(user)
if os.getcwdb() != folder: os.chdir(folder)
os.execvpe(command[0], command, variables)
"""


def process_at(machine: Machine, port: int) -> int | None:
    """Return the PID of the old app that listens on a port, or None.

    A process counts as an old app if it runs a JAR and was not started by the kit.
    """
    for process in machine.network.listeners(port)[:1]:
        arguments = machine.processes.arguments(process)
        # An argument such as @options names a file with more arguments, which may include -jar.
        may_run_jar = any(each == "-jar" or each.startswith("@") for each in arguments)
        if may_run_jar and not any(each.startswith(PORT_OPTION) for each in arguments):
            return process
    return None


class OldAppControl(NamedTuple):
    """The old app on one port, and the files that record its state."""

    machine: Machine
    adopted: str
    port: int

    def path(self, name: str) -> str:
        return f"{self.adopted}/{self.port}/{name}"

    def has(self, mark: str) -> bool:
        return self.machine.files.exists(self.path(mark))

    @property
    def unit(self) -> str:
        return self.machine.files.line(self.path("unit"))

    def listens(self) -> bool:
        return process_at(self.machine, self.port) is not None

    def record(self) -> None:
        """If the app is running, save what is needed to start it again."""
        machine, files = self.machine, self.machine.files
        if not (process := process_at(machine, self.port)):
            return
        unit = unit_of(machine, process)
        texts = {"mb": f"{machine.processes.megabytes(process)}\n", "unit": unit and f"{unit}\n"}
        if not unit:
            texts |= {
                name: files.text(f"/proc/{process}/{name}") for name in ("cmdline", "environ")
            }
            texts["cwd"] = files.link_target(f"/proc/{process}/cwd") + "\n"
            status = files.text(f"/proc/{process}/status")
            texts["ids"] = "\n".join([*re.findall(r"^[UG]id:\s*(\d+)", status, re.MULTILINE), ""])
            texts["umask"] = machine.processes.status(process, "Umask") or "0022"
        elif machine.systemd.is_enabled(unit):
            texts["enabled"] = ""
        new, folder = f"{self.adopted}/.new", f"{self.adopted}/{self.port}"
        files.remove(new)
        for name, text in texts.items():
            files.write(f"{new}/{name}", text)
        files.remove(folder)
        files.move(new, folder)

    def drain(self) -> None:
        self._disable()
        if not self.has("stopped"):
            self.machine.files.write(self.path("draining"), "")

    def stop(self) -> None:
        if self.has("stopped"):
            return
        machine = self.machine
        self._disable()
        if self.unit:
            machine.systemd.stop(self.unit)
        # Stopping the unit may have left the JVM running.
        if process := process_at(machine, self.port):
            machine.processes.send(process, signal.SIGTERM)
            if not machine.clock.wait_for(
                lambda: machine.processes.has_ended(process), OLD_STOP_SECONDS
            ):
                machine.processes.send(process, signal.SIGKILL)
        machine.files.write(self.path("stopped"), "")
        machine.files.remove(self.path("draining"))

    def start(self, app_name: str) -> None:
        if self.has("enabled"):
            self.machine.systemd.enable(self.unit)
        self.machine.files.remove(self.path("draining"), self.path("stopped"))
        if self.listens():
            return
        if self.unit:
            self.machine.systemd.require_start(self.unit)
            return
        self.machine.commands.require(
            *("systemd-run", "--quiet", "--collect", "--property=SuccessExitStatus=143"),
            f"--unit=session-cluster-{app_name}-old-{self.port}",
            f"--working-directory={self.path('')}",
            *("/usr/bin/python3", "-I", "-S", "-c", LAUNCHER),
        )

    def _disable(self) -> None:
        if self.has("enabled"):
            self.machine.systemd.disable(self.unit)
