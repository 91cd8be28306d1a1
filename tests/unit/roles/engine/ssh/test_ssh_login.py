"""Test the configuration for OpenSSH, and how failed connections are reported."""

import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from roles.engine.member import InventoryHost
from roles.engine.ssh import login as ssh_login
from roles.engine.ssh.login import SshLogin, write_login

CONFIGURATION = """\
Host front
    HostName 192.0.2.11
    Port 2222
    User somebody
Host 192.0.2.*
    ProxyJump gate
Host gate
    User visitor
Host command
    ProxyCommand nc %h %p
Host *
    ConnectTimeout 99
    StrictHostKeyChecking ask
"""
DATA = {"ssh_key": "/keys/id", "ssh_strict_host_key_checking": "yes"}


def login(folder: Path, hostname: str, **data: object) -> SshLogin:
    """Return the login for a host of an inventory."""
    user_config = folder / "own"
    user_config.write_text(CONFIGURATION)
    # As in some pipelines' checkouts. `ssh -F` accepts that.
    user_config.chmod(0o666)
    host_data = {**DATA, "ssh_hostname": hostname, "ssh_config_file": str(user_config), **data}
    return write_login(InventoryHost("app1", ("app",), host_data), folder / "config")


def effective_options(command: list[str]) -> dict[str, str]:
    """Return the options that OpenSSH uses for a command."""
    result = subprocess.run([*command, "-G"], capture_output=True, text=True, check=True)
    return dict(line.partition(" ")[::2] for line in result.stdout.splitlines())


@pytest.mark.parametrize(
    ("hostname", "data", "expected"),
    [
        ("front", {}, {"hostname": "192.0.2.11", "port": "2222", "user": "somebody"}),
        ("front", {"ssh_port": 22, "ssh_user": "deploy"}, {"port": "22", "user": "deploy"}),
        ("192.0.2.12", {}, {"hostname": "192.0.2.12", "proxyjump": "gate"}),
        ("command", {}, {"proxycommand": "nc %h %p"}),
        (
            "app1",
            {},
            {
                "identityfile": "/keys/id",
                "stricthostkeychecking": "true",
                "batchmode": "yes",
                "connecttimeout": "5",
                "controlmaster": "auto",
            },
        ),
    ],
)
def test_inventory_overrides_ssh_configuration(
    tmp_path: Path, hostname: str, data: dict[str, object], expected: dict[str, str]
) -> None:
    options = effective_options(login(tmp_path, hostname, **data).command())
    assert {key: options[key] for key in expected} == expected


def test_jump_host_does_not_inherit_options_of_host(tmp_path: Path) -> None:
    config = login(tmp_path, "192.0.2.12", ssh_user="deploy").config
    options = effective_options(["ssh", "-F", str(config), "gate"])
    assert (options["user"], options["batchmode"]) == ("visitor", "yes")
    assert options["controlmaster"] == "false" and "controlpath" not in options
    assert options["identityfile"] != "/keys/id" and options["stricthostkeychecking"] == "ask"


@pytest.fixture(autouse=True)
def _without_terminal(monkeypatch):
    monkeypatch.setattr(ssh_login, "can_prompt", lambda: False)


@pytest.fixture
def pipe(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """Yield a pipe that blocks a fake ssh until the end of the test."""
    path = tmp_path / "pipe"
    os.mkfifo(path)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    # Opening a pipe for reading and writing never blocks.
    with path.open("r+b", buffering=0):
        yield path


def place_fake_ssh(folder: Path, script: str) -> None:
    ssh = folder / "ssh"
    ssh.write_text(f"#!/bin/sh\n{script}\n")
    ssh.chmod(0o755)


def test_connect_does_not_wait_for_background_processes(tmp_path: Path, pipe: Path) -> None:
    connection = login(tmp_path, "front")
    # The fake ssh opens the pipe before it starts `cat`, so that `cat` ends with the test.
    place_fake_ssh(tmp_path, f"exec 3<{pipe}\ncat <&3 >&2 &\necho refused >&2\nexit 255")
    error = connection.connect()
    assert error == "refused. Debug it with: ssh -v front"


def test_connect_fails_after_time_limit(
    tmp_path: Path, pipe: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    connection = login(tmp_path, "front")
    place_fake_ssh(tmp_path, f"exec cat <{pipe}")
    monkeypatch.setattr(ssh_login, "LIMIT_SECONDS", 1)
    error = connection.connect()
    assert error.startswith("ssh did not finish within 1 s.") and error.endswith("ssh -v front")


def test_ssh_that_fails_without_a_word_has_failed(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setattr(SshLogin, "command", lambda *_: ["false"])
    assert "ssh ended with status 1" in str(login(tmp_path, "front").connect())
