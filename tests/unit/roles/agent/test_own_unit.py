"""Which unit is the old app's own, so that the kit may stop and disable it."""

from types import SimpleNamespace

import pytest

from roles.agent.adoption.own_unit import unit_of
from roles.agent.machine.files import Files
from roles.agent.machine.processes import Processes

UNIT, JVM = "some.service", 9


class Proc(Files):
    """/proc, with processes such as "5 bash 1": ID, program and parent, and then their habits."""

    def __init__(self, group, processes):
        self.texts, self.links = {}, {}
        for number, program, parent, *habits in map(str.split, processes):
            folder = f"/proc/{number}"
            self.texts |= {
                f"{folder}/cgroup": f"0::{group}\n",
                f"{folder}/comm": f"{program}\n",
                f"{folder}/status": f"State: S\nPPid: {parent}\nSigIgn: {int('nohup' in habits)}\n",
            }
            self.links[f"{folder}/exe"] = f"/usr/bin/{program}"
            for habit, descriptor in (("reads", 0), ("writes", 1)):
                self.links[f"{folder}/fd/{descriptor}"] = "pipe:[1]" if habit in habits else ""

    def text(self, path):
        return self.texts.get(path, "")

    def link_target(self, path):
        return self.links.get(path, "")


def unit(main, processes, group=f"/system.slice/{UNIT}", is_active=True, **values):
    files, values = Proc(group, processes.split(", ")), {"KillMode": "control-group", **values}
    members = "\n".join(path for path in files.texts if path.endswith("/cgroup"))
    systemd = SimpleNamespace(
        main_process=lambda unit: main,
        is_active=lambda unit: is_active,
        value=lambda unit, name: values.get(name, ""),
    )
    commands = SimpleNamespace(output=lambda *command: members)
    machine = SimpleNamespace(
        files=files, processes=Processes(files), systemd=systemd, commands=commands
    )
    return unit_of(machine, JVM)


OWN = {
    "the JVM itself, with a helper that it has left": (JVM, "9 java 1, 10 soffice 1"),
    "a script": (5, "5 bash 1, 9 java 5, 10 convert 9"),
    "sudo and a script": (4, "4 sudo 1, 5 dash 4, 9 java 5"),
    "a script with a pipe for the log": (5, "5 bash 1, 9 java 5 writes, 10 rotatelogs 5 reads"),
    "a script that watches its JVM": (5, "5 bash 1, 9 java 5, 10 sleep 5"),
    "a script that waits for nohup": (5, "5 bash 1, 9 java 5 nohup"),
    "an init script": (0, "9 java 1 nohup"),
}
FOREIGN = {
    "an agent whose job has ended": (5, "5 dash 1, 9 java 1 nohup, 10 sleep 5"),
    "an agent that waits for its next job": (5, "5 dash 1, 9 java 5 nohup, 10 sleep 5"),
    "an idle agent": (5, "5 dash 1, 9 java 1"),
    "GitHub's runner": (5, "5 bash 1, 6 node 5, 7 Runner.Listener 6, 9 java 1 nohup"),
    "a job that still runs": (5, "5 bash 1, 6 runner 5, 7 bash 6, 9 java 7"),
    "a webhook": (5, "5 python3 1, 9 java 5"),
    "a script for two apps": (5, "5 bash 1, 8 java 5, 9 java 5"),
    "an init script for two apps": (0, "8 node 1, 9 java 1"),
}


@pytest.mark.parametrize("case", OWN)
def test_unit_that_only_runs_the_app_is_its_own(case):
    assert unit(*OWN[case]) == UNIT


@pytest.mark.parametrize("case", FOREIGN)
def test_unit_with_other_work_is_left_alone(case):
    assert unit(*FOREIGN[case]) == ""


def test_unit_without_a_main_process_must_be_able_to_stop_the_app():
    assert unit(0, "9 java 1", KillMode="process") == ""
    assert unit(0, "9 java 1", is_active=False) == ""
    assert unit(0, "9 java 1", KillMode="process", ExecStop="/etc/init.d/shop stop") == UNIT


@pytest.mark.parametrize(
    "group",
    [
        "/system.slice/rc-local.service",
        "/user.slice/user-1000.slice/user@1000.service/app.slice/shop.service",
        "/user.slice/user-1000.slice/session-1.scope",
    ],
)
def test_only_a_service_of_the_system_can_be_the_apps(group):
    assert unit(JVM, "9 java 1", group) == ""
