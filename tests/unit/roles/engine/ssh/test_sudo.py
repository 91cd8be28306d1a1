"""Test that sudo gets its password, and that it appears nowhere else on the host."""

import os
import subprocess
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from pyinfra.api.command import StringCommand

from roles.engine.errors import RefusedError
from roles.engine.ssh.sudo import SudoPasswords, as_root, sudo_password
from tests.unit.doubles.asking_sudo import place_sudo

PASSWORD = ' s3 cr"et\\ $HOME '


@pytest.fixture
def path(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Put a sudo that asks for a password into PATH, and return its folder."""
    monkeypatch.setenv("PATH", f"{place_sudo(tmp_path, PASSWORD)}:{os.environ['PATH']}")
    return tmp_path


def run(password: str, commands: str, **arguments: Any) -> subprocess.CompletedProcess[str]:
    command = as_root(StringCommand("sh", "-s"), _sudo=True, **arguments).get_raw_value()
    assert password not in command
    text = f"{password}\n{commands}"
    return subprocess.run(["sh", "-c", command], input=text, capture_output=True, text=True)


@pytest.mark.parametrize("needs_password", [True, False])
def test_input_after_password_goes_to_the_command(path: Path, needs_password: bool) -> None:
    if not needs_password:
        (path / "asks-nothing").touch()
    result = run(PASSWORD, "cat <<.\nfirst\n.\necho ${SESSION_CLUSTER_SUDO:-unset}\n")
    assert (result.returncode, result.stdout, result.stderr) == (0, "first\nunset\n", "")
    listed = (path / "listed").read_text()
    assert "-k -p SESSION_CLUSTER_SUDO" in listed and PASSWORD not in listed


def test_wrong_password_runs_no_command(path: Path) -> None:
    result = run("another", "echo first\n")
    assert (result.returncode, result.stdout) == (1, "")
    assert result.stderr == "sudo: 3 incorrect password attempts\n"


def test_spare_shell_without_input_does_not_call_sudo(path: Path) -> None:
    command = as_root(StringCommand("sh", "-s"), _sudo=True).get_raw_value()
    subprocess.run(["sh", "-c", command], stdin=subprocess.DEVNULL)
    assert not (path / "listed").exists()


class Connector:
    """Stands in for pyinfra's connector, and records its last command."""

    def __init__(self) -> None:
        self.recorded: dict[str, Any] = {}

    def run_shell_command(
        self, command: StringCommand, print_output: bool, print_input: bool, **arguments: Any
    ) -> tuple[bool, list[str]]:
        self.recorded = {"command": command.get_raw_value(), **arguments}
        return True, []


@pytest.mark.parametrize(
    ("passwords", "sudo_arguments"), [({"app1": PASSWORD}, {}), ({}, {"_sudo_password": PASSWORD})]
)
def test_password_is_first_input_line_of_root_commands(
    passwords: dict[str, str | None], sudo_arguments: dict[str, str]
) -> None:
    connector = Connector()
    host: Any = SimpleNamespace(name="app1", connector=connector)
    SudoPasswords(passwords).host_connect(host, host)
    arguments = {"_sudo": True, "_timeout": 5, "_env": {"LANG": "C"}, **sudo_arguments}
    for stdin in ("script", ["script"]):
        connector.run_shell_command(
            StringCommand("sh", "-s"), False, False, _stdin=stdin, **arguments
        )
        assert connector.recorded.pop("_stdin") == [PASSWORD, "script"]
        assert connector.recorded.pop("command").endswith(" sh -c 'export LANG=C && sh -s'")
        assert connector.recorded == {"_timeout": 5}
    # A command that runs as the SSH user.
    connector.run_shell_command(StringCommand("rm", "a"), False, False, **sudo_arguments)
    assert connector.recorded == {"command": "rm a"}


def test_commands_are_unchanged_without_sudo_password() -> None:
    connector = Connector()
    host: Any = SimpleNamespace(name="app1", connector=connector)
    SudoPasswords({"app1": None}).host_connect(host, host)
    connector.run_shell_command(StringCommand("id"), False, False, _sudo=True)
    assert connector.recorded == {"command": "id", "_sudo": True}


def test_sudo_password_is_read_from_environment_variable() -> None:
    data = {"sudo_password_from": "DEPLOY"}
    assert sudo_password("app1", data, {"DEPLOY": PASSWORD}) == PASSWORD
    assert sudo_password("app1", {"sudo_password_from": ""}, {}) is None


@pytest.mark.parametrize("value", [None, "", "two\nlines"])
def test_variable_without_single_line_password_is_refused(value: str | None) -> None:
    environment = {} if value is None else {"DEPLOY": value}
    with pytest.raises(RefusedError) as raised:
        sudo_password("app1", {"sudo_password_from": "DEPLOY"}, environment)
    assert str(raised.value) == (
        "sudo_password_from of app1 is 'DEPLOY', but this environment variable is not set or not "
        "a single line: export it before the run."
    )


def test_sudo_password_in_inventory_is_refused_and_not_shown() -> None:
    with pytest.raises(RefusedError) as raised:
        sudo_password("app1", {"_sudo_password": PASSWORD})
    assert str(raised.value).startswith("app1 has _sudo_password: don't store passwords")
    assert PASSWORD not in str(raised.value)
