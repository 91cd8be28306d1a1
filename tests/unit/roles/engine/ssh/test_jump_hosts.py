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


def error_message(folder: Path, port: int, known: PKey | None = KEY) -> str:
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
        "192.0.2.1 can't be reached through the jump host gate in FOLDER/config (ssh: connect to "
        f"host {LOOPBACK} port {port}: Connection refused): test it with ssh -F FOLDER/config -v "
        "app1."
    )


@pytest.mark.parametrize(
    ("server", "known", "reason"),
    [
        (RejectsLogins, KEY, f"visitor@{LOOPBACK}: Permission denied"),
        (RejectsForwarding, KEY, "administratively prohibited"),
        (RejectsForwarding, None, "Host key verification failed"),
        (RejectsForwarding, ECDSAKey.generate(), "REMOTE HOST IDENTIFICATION HAS CHANGED"),
    ],
)
def test_message_has_the_reason_that_ssh_gives(tmp_path, server, known, reason):
    with ssh_server(KEY, server) as port:
        assert reason in error_message(tmp_path, port, known)
