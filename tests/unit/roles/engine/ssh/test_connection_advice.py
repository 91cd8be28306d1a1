"""Test the advice on connections that fail."""

import logging
import socket
import subprocess
from contextlib import nullcontext, suppress
from pathlib import Path
from typing import Any

import pytest
from paramiko import ECDSAKey, PKey, SSHException
from pyinfra.api.config import Config
from pyinfra.api.exceptions import ConnectError
from pyinfra.api.inventory import Inventory
from pyinfra.api.state import State

from roles.engine.ssh import authentication, prompts
from roles.engine.ssh.connecting import LAST_ADVICE, connect
from tests.unit.doubles.loopback_nginx import unused_port
from tests.unit.doubles.ssh_server import LOOPBACK, RejectsForwarding, answering, ssh_server

LOGIN = {
    "ssh_user": "deploy",
    "ssh_hostname": LOOPBACK,
    "ssh_strict_host_key_checking": "yes",
    # Ignore the SSH agent and keys of the user who runs the tests.
    "ssh_allow_agent": False,
    "ssh_look_for_keys": False,
}
KEY = ECDSAKey.generate()


@pytest.fixture(autouse=True)
def hide_exceptions() -> None:
    """Hide the exceptions that paramiko's threads log."""
    logging.getLogger("paramiko").addHandler(logging.NullHandler())


@pytest.fixture(autouse=True)
def _nobody_answers(monkeypatch):
    monkeypatch.setattr(prompts, "can_prompt", lambda: False)


def advice(port: int, known_hosts: Path, *, connect_timeout: int = 20, **data: object) -> str:
    """Return the advice after a failed connection."""
    config = known_hosts.with_name("config")
    config.touch()
    login = {**LOGIN, "ssh_config_file": str(config), "ssh_known_hosts_file": str(known_hosts)}
    inventory = Inventory((["app1"], {**login, "ssh_port": port, **data}))
    State(inventory, Config(CONNECT_TIMEOUT=connect_timeout))
    host = inventory.get_host("app1")
    with suppress(ConnectError, SSHException, OSError, EOFError):
        connect(host, host.connector.data).close()
    return host.connector_data.get(LAST_ADVICE, "")


def write_known_hosts(folder: Path, port: int, key: PKey) -> Path:
    path = folder / "known_hosts"
    path.write_text(f"[{LOOPBACK}]:{port} {key.get_name()} {key.get_base64()}\n")
    return path


def test_unknown_host_key_gets_command_to_add_it(tmp_path: Path) -> None:
    with ssh_server(KEY) as port:
        message = advice(port, tmp_path / "none")
    assert f"app1 is not in {tmp_path}/none: run `session-cluster host-keys INV" in message
    assert "without a terminal, repeat that command with --add" in message


def test_changed_host_key_gets_command_to_remove_old_one(tmp_path: Path) -> None:
    with ssh_server(KEY) as port:
        message = advice(port, write_known_hosts(tmp_path, port, ECDSAKey.generate()))
    assert f"app1 has a different SSH host key than in {tmp_path}/known_hosts." in message
    assert f"(ssh-keygen -R '[{LOOPBACK}]:{port}' -f {tmp_path}/known_hosts)" in message


@pytest.mark.parametrize("login", ["key", "password", "nothing"])
def test_refused_login_gets_advice_to_check_user_and_key(tmp_path: Path, login: str) -> None:
    key = tmp_path / "id"
    KEY.write_private_key_file(str(key))
    offered: dict[str, dict[str, Any]] = {
        "key": {"ssh_key": str(key)},
        "password": {"ssh_password": "a"},
        "nothing": {},
    }
    with ssh_server(KEY) as port:
        message = advice(port, write_known_hosts(tmp_path, port, KEY), **offered[login])
    assert message.startswith("app1 refuses the login: check ssh_user and ssh_key")


def test_agent_with_too_many_keys_gets_advice_to_name_one(tmp_path, monkeypatch):
    keys = [ECDSAKey.generate() for _ in range(15)]
    monkeypatch.setattr(authentication, "ssh_agent_keys", lambda _: nullcontext(keys))
    with ssh_server(KEY) as port:
        message = advice(port, write_known_hosts(tmp_path, port, KEY))
    assert "the SSH agent has 15. Name the right key with ssh_key" in message


def test_closed_port_gets_advice_to_check_that_host_runs(tmp_path: Path) -> None:
    port = unused_port()
    message = advice(port, tmp_path / "none")
    assert f"app1 does not answer at {LOOPBACK}, port {port}: check that it runs" in message


def test_server_without_ssh_gets_command_to_debug_it(tmp_path: Path) -> None:
    with answering(socket.socket.close) as port:
        message = advice(port, tmp_path / "none")
    assert f"app1 starts no SSH session at {LOOPBACK}, port {port} (" in message
    assert f"test it with ssh -v -p {port} {LOOPBACK}." in message


def test_silent_host_is_reported_as_time_out(tmp_path: Path) -> None:
    with socket.create_server((LOOPBACK, 0)) as listener:
        message = advice(listener.getsockname()[1], tmp_path / "none", connect_timeout=1)
    assert "app1" in message and "(no answer within the time-out)" in message


@pytest.mark.parametrize("kind", ["rsa -b 2048 -m PKCS8", "ecdsa -m PEM", "ed25519 -a 1"])
def test_encrypted_key_needs_its_passphrase(tmp_path, kind):
    key = str(tmp_path / "id")
    subprocess.run(["ssh-keygen", "-qt", *kind.split(), "-N", "secret", "-f", key], check=True)
    messages = {}
    for passphrase in ("", "wrong", "secret"):
        with ssh_server(KEY, RejectsForwarding) as port:
            known = write_known_hosts(tmp_path, port, KEY)
            messages[passphrase] = advice(port, known, ssh_key=key, ssh_key_password=passphrase)
    assert "ssh-add" in messages[""] and "ssh-add" in messages["wrong"] and not messages["secret"]


def test_paramikos_own_options_apply(tmp_path):
    with ssh_server(KEY, RejectsForwarding) as port:
        known, own = write_known_hosts(tmp_path, port, KEY), {"pkey": KEY, "port": port}
        assert advice(unused_port(), known, ssh_paramiko_connect_kwargs=own) == ""


WITH_KEY = {"ssh_paramiko_connect_kwargs": {"pkey": KEY}}


def test_key_in_the_configured_global_file_is_known(tmp_path):
    with ssh_server(KEY, RejectsForwarding) as port:
        shared = write_known_hosts(tmp_path, port, KEY).rename(tmp_path / "all hosts")
        (tmp_path / "config").write_text(f'GlobalKnownHostsFile /dev/null "{shared}"')
        assert advice(port, tmp_path / "none", **WITH_KEY) == ""


@pytest.mark.parametrize("checking", ["yes", "accept-new"])
@pytest.mark.parametrize("form", ["text", "binary", "marker"])
@pytest.mark.parametrize("is_revoked", [True, False])
def test_only_a_revoked_host_key_is_refused(tmp_path, form, checking, is_revoked):
    key, file = KEY if is_revoked else ECDSAKey.generate(), tmp_path / "revoked keys"
    line = f"{key.get_name()} {key.get_base64()}\n"
    if form == "binary":
        subprocess.run(["ssh-keygen", "-qkf", file, "-"], input=line, text=True, check=True)
    else:
        file.write_text(f"@revoked * {line}" if form == "marker" else line)
    option = "GlobalKnownHostsFile" if form == "marker" else "RevokedHostKeys"
    (tmp_path / "config").write_text(f'{option} "{file}"')
    with ssh_server(KEY, RejectsForwarding) as port:
        known = write_known_hosts(tmp_path, port, KEY)
        message = advice(port, known, ssh_strict_host_key_checking=checking, **WITH_KEY)
    assert f"{KEY.fingerprint} is revoked in {file}" in message if is_revoked else not message


@pytest.mark.parametrize("content", [None, b"SSHKRL\n\0cut"], ids=["missing", "damaged"])
def test_unreadable_revocation_list_refuses_the_host(tmp_path, content):
    file = tmp_path / "revoked"
    if content:
        file.write_bytes(content)
    (tmp_path / "config").write_text(f"RevokedHostKeys {file}")
    with ssh_server(KEY, RejectsForwarding) as port:
        message = advice(port, write_known_hosts(tmp_path, port, KEY), **WITH_KEY)
    assert f"{file} can't be read" in message
