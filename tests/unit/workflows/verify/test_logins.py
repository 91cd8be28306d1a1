"""How the verification logs in to the hosts, and becomes root."""

import os
from pathlib import Path

import pytest
from testinfra.host import Host

from session_cluster.verify.root import SshWithPassword
from session_cluster.verify.target import open_target
from tests.unit.doubles.asking_sudo import place_sudo
from tests.unit.roles.engine.ssh.test_ssh_login import CONFIGURATION, effective_options
from tests.unit.roles.engine.ssh.test_sudo import PASSWORD


def test_hosts_with_same_hostname_keep_their_ports(tmp_path: Path) -> None:
    user_config = tmp_path / "own"
    user_config.write_text(CONFIGURATION)
    data = {"ssh_hostname": "front", "ssh_config_file": str(user_config)}
    inventory = tmp_path / "site.py"
    inventory.write_text(
        f"_data = {data!r}\n"
        "lb = [('app1', {**_data, 'ssh_port': 2201, 'address': '192.0.2.1'})]\n"
        "app = redis = [('app2', {**_data, 'ssh_port': 2202, 'address': '192.0.2.2'})]\n"
    )
    with open_target(str(inventory)) as target:
        options_by_host = {
            name: effective_options(login.command()) for name, login in target.logins.items()
        }
    assert {name: options["port"] for name, options in options_by_host.items()} == {
        "app1": "2201",
        "app2": "2202",
    }
    assert {options["hostname"] for options in options_by_host.values()} == {"192.0.2.11"}


@pytest.mark.parametrize("password", [PASSWORD, "Grüezi-4711"])
def test_verification_passes_sudo_password_through_ssh(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, password: str
) -> None:
    monkeypatch.setenv("PATH", f"{place_sudo(tmp_path, password)}:{os.environ['PATH']}")
    (tmp_path / "ssh").write_text('#!/bin/sh\nfor last; do :; done\nexec sh -c "$last"\n')
    (tmp_path / "ssh").chmod(0o755)
    host = Host(SshWithPassword("app1", password))
    assert host.run("echo %s; cat", "it's").stdout == "it's\n"
    assert Host(SshWithPassword("app1", "another")).run("true").failed
    assert password not in (tmp_path / "listed").read_text()
