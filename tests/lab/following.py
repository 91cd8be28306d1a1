"""Runs the commands that a refusal advises, with the real command line."""

import sys
from pathlib import Path

from lab import commands
from tests.advice import command_in
from tests.lab.rig import APP, Rig


def refusal_of(rig: Rig, *data: str, **options: object) -> str:
    """Return the output of a run that is refused, restarts nothing and promises nothing."""
    before = rig.started()
    outcome = rig.deploy(*data, **options)
    assert outcome.exit_code == 1 and rig.started() == before, outcome.output
    assert "None will end" not in outcome.output, outcome.output
    return outcome.output


def follow(
    rig: Rig,
    refusal: str,
    name: str,
    *data: str,
    inventory: Path = commands.LAB_INVENTORY,
    **placeholders: object,
) -> str:
    """`data` stands for the operator's settings, which the advised options override."""
    _, *advised = command_in(refusal, name, INVENTORY=inventory, **placeholders)
    return _run_well(rig, name, *(f"--data={each}" for each in data), *advised)


def retire(rig: Rig, refusal: str, *hosts: str) -> None:
    state = rig.topology.state
    login = ("--ssh-user", "admin", "--ssh-key", f"{state}/id_ed25519", "--sudo")
    for host in hosts:
        advised = command_in(refusal, "retire", HOST=rig.address(host), NAME=APP)
        _run_well(rig, *advised, *login, f"--data=ssh_known_hosts_file={state}/known_hosts")


def _run_well(rig: Rig, *arguments: str) -> str:
    command = [sys.executable, "-m", "session_cluster", *arguments, "-y"]
    ended = commands.run_process(command, commands.lab_environment(rig.topology))
    assert ended.returncode == 0, ended.stdout + ended.stderr
    return ended.stdout + ended.stderr
