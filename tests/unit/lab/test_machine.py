"""setup/machine.sh refuses a machine on which the lab can't work, and names a way that does."""

import subprocess

import pytest

from lab.topology import PROJECT

DEFAULT_SOCKET = "unix:///var/run/docker.sock"


def run_on(folder, system="Linux", version="Docker", info="", endpoint=DEFAULT_SOCKET):
    """Run the script on a machine named laptop. Without `info`, no engine runs."""
    programs = {
        "uname": f'[ "$1" = -s ] && echo {system} || echo laptop',
        "docker": f"""case $1 in
            --version) echo '{version}' ;;
            info) echo '{info}' && [ -n '{info}' ] ;;
            context) echo '{endpoint}' ;;
        esac""",
    }
    for name, text in programs.items():
        (folder / name).write_text(f"#!/bin/sh\n{text}\n")
        (folder / name).chmod(0o755)
    environment = {"PATH": f"{folder}:/usr/bin:/bin"}
    return subprocess.run(
        [PROJECT / "setup/machine.sh"], env=environment, capture_output=True, text=True
    )


@pytest.mark.parametrize("info", ["", "laptop [name=apparmor name=seccomp,profile=builtin]"])
def test_linux_with_its_own_or_a_stopped_engine_is_accepted(tmp_path, info):
    ended = run_on(tmp_path, info=info)
    assert (ended.returncode, ended.stderr) == (0, "")


@pytest.mark.parametrize(
    ("machine", "reason"),
    [
        ({"system": "Darwin"}, "Darwin"),
        ({"version": "podman version 5.4.2"}, "Podman"),
        ({"info": "docker-desktop [name=seccomp]"}, "on docker-desktop"),
        ({"info": "laptop [name=seccomp name=rootless]"}, "rootless"),
        ({"info": "laptop [name=userns]"}, "userns-remap"),
        ({"endpoint": "unix:///home/me/.docker/desktop/docker.sock"}, "doesn't answer"),
    ],
)
def test_other_machines_are_sent_to_a_vm(tmp_path, machine, reason):
    ended = run_on(tmp_path, **machine)
    assert ended.returncode == 1 and reason in ended.stderr and "Debian 12 or 13 VM" in ended.stderr


@pytest.mark.parametrize("goal", ["demo", "test", "test-all", "sweep", "lab-up"])
def test_machine_is_checked_before_anything_else(goal):
    planned = subprocess.check_output(["make", "--dry-run", goal], cwd=PROJECT, text=True)
    commands = [line for line in planned.splitlines() if not line.startswith("make")]
    assert commands[0] == "setup/machine.sh"
