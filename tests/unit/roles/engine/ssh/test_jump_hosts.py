"""Test the error message if a jump host can't be used."""

import re
from collections.abc import Mapping
from pathlib import Path

import pytest
from paramiko import ECDSAKey, PKey

from tests.unit.doubles.loopback_deploy import deploy
from tests.unit.doubles.loopback_nginx import unused_port
from tests.unit.doubles.ssh_server import LOOPBACK, RejectsForwarding, RejectsLogins, ssh_server

pytestmark = pytest.mark.thorough

KEY = ECDSAKey.generate()


def error_message(folder: Path, port: int, known: PKey | None = KEY, **options: str) -> str:
    """Deploy to a host behind the jump host on that port, and return the error message."""
    key = folder / "id"
    KEY.write_private_key_file(str(key))
    known_hosts = folder / "known_hosts"
    line = f"[{LOOPBACK}]:{port} {known.get_name()} {known.get_base64()}\n" if known else ""
    known_hosts.write_text(line)
    config = folder / "config"
    jump_options = {
        "HostName": LOOPBACK,
        "Port": port,
        "User": "visitor",
        "IdentityFile": key,
        "UserKnownHostsFile": known_hosts,
        **options,
    }
    config.write_text(f"Host app1\nProxyJump gate\n{config_block('gate', jump_options)}")
    result = deploy(folder, ssh_hostname="app1", ssh_config_file=str(config), ssh_key=str(key))
    output = result.stdout + result.stderr
    assert result.returncode == 1 and "Traceback" not in output
    (message,) = set(re.findall(r"Nothing was changed\. (.+)", output))
    return str(message).replace(str(folder), "FOLDER")


def config_block(name: str, options: Mapping[str, object]) -> str:
    return "\n".join([f"Host {name}", *(f"{key} {value}" for key, value in options.items())])


def test_unreachable_jump_host_is_reported(tmp_path: Path) -> None:
    port = unused_port()
    assert error_message(tmp_path, port) == (
        f"The jump host gate does not answer at {LOOPBACK}, port {port}: check that it runs, that "
        "HostName and Port of gate in FOLDER/config are right, and that no firewall blocks "
        "this machine."
    )


def test_jump_host_that_refuses_login_is_reported(tmp_path: Path) -> None:
    with ssh_server(KEY, RejectsLogins) as port:
        assert error_message(tmp_path, port) == (
            "The jump host gate refuses the login: check User and IdentityFile of gate in "
            "FOLDER/config, or that an SSH agent has the key."
        )


@pytest.mark.parametrize("checking", [{}, {"StrictHostKeyChecking": "yes"}])
def test_jump_host_with_unknown_key_is_reported(tmp_path: Path, checking: dict[str, str]) -> None:
    port = unused_port()
    assert error_message(tmp_path, port, known=None, **checking) == (
        f"The jump host gate is not in FOLDER/known_hosts: add it (ssh-keyscan -p {port} "
        f"{LOOPBACK} >> FOLDER/known_hosts) and compare its fingerprint with the host's own "
        "before you deploy."
    )


def test_jump_host_with_changed_key_is_reported(tmp_path: Path) -> None:
    with ssh_server(KEY) as port:
        message = error_message(tmp_path, port, known=ECDSAKey.generate())
    assert message.startswith(
        "The jump host gate has a different SSH host key than in FOLDER/known_hosts. If the"
    )
    assert f"(ssh-keygen -R '[{LOOPBACK}]:{port}' -f FOLDER/known_hosts)" in message


def test_jump_host_with_unresolvable_name_is_reported(tmp_path: Path) -> None:
    message = error_message(tmp_path, 2222, HostName="gate.invalid", StrictHostKeyChecking="no")
    assert message.startswith(
        "The jump host gate has the hostname gate.invalid, which does not resolve"
    )


def test_jump_host_without_forwarding_is_reported(tmp_path: Path) -> None:
    with ssh_server(KEY, RejectsForwarding) as port:
        message = error_message(tmp_path, port)
    assert message.startswith("The jump host gate can't connect to 192.0.2.1 at app1, port 22")
    assert "that the jump host's sshd allows forwarding (AllowTcpForwarding)" in message
