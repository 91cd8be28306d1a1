"""Test the advice on actual errors of pyinfra's SSH connector."""

import logging
import socket
from pathlib import Path
from typing import Any

import pytest
from paramiko import ECDSAKey, PKey
from pyinfra.api.config import Config
from pyinfra.api.inventory import Inventory
from pyinfra.api.state import State

from roles.engine.ssh.advice import ADVICE, ConnectionErrors, connection_advice
from roles.engine.ssh.route import Route, Stop
from tests.unit.doubles.loopback_nginx import unused_port
from tests.unit.doubles.ssh_server import LOOPBACK, answering, ssh_server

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


def advice(port: int, known_hosts: Path, *, connect_timeout: int = 20, **data: object) -> str:
    """Return the advice after a failed connection."""
    config = known_hosts.with_name("config")
    config.touch()
    login = {**LOGIN, "ssh_config_file": str(config), "ssh_known_hosts_file": str(known_hosts)}
    inventory = Inventory((["app1"], {**login, "ssh_port": port, **data}))
    state = State(inventory, Config(CONNECT_TIMEOUT=connect_timeout))
    state.add_callback_handler(ConnectionErrors())
    host = inventory.get_host("app1")
    host.connect(show_errors=False)
    return str(host.connector_data[ADVICE])


def write_known_hosts(folder: Path, port: int, key: PKey) -> Path:
    path = folder / "known_hosts"
    path.write_text(f"[{LOOPBACK}]:{port} {key.get_name()} {key.get_base64()}\n")
    return path


def test_unknown_host_key_gets_command_to_add_it(tmp_path: Path) -> None:
    with ssh_server(KEY) as port:
        message = advice(port, tmp_path / "none")
    assert (
        f"app1 is not in {tmp_path}/none: add it (ssh-keyscan -p {port} {LOOPBACK} >> " in message
    )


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


def test_closed_port_gets_advice_to_check_that_host_runs(tmp_path: Path) -> None:
    port = unused_port()
    message = advice(port, tmp_path / "none")
    assert f"app1 does not answer at {LOOPBACK}, port {port}: check that it runs" in message


def test_server_without_ssh_gets_command_to_debug_it(tmp_path: Path) -> None:
    with answering(socket.socket.close) as port:
        message = advice(port, tmp_path / "none")
    assert f"app1 starts no SSH session at {LOOPBACK}, port {port} (SSH error (" in message
    assert f"test it with ssh -v -p {port} {LOOPBACK}." in message


def test_silent_host_is_reported_as_time_out(tmp_path: Path) -> None:
    with socket.create_server((LOOPBACK, 0)) as listener:
        message = advice(listener.getsockname()[1], tmp_path / "none", connect_timeout=1)
    assert "app1 starts no SSH session at" in message
    assert "(no answer within the time-out)" in message


@pytest.mark.parametrize(
    ("error", "expected"),
    [
        ("Could not connect (timed out)", "does not answer at 192.0.2.11, port 22: check that it"),
        ("Could not connect ([Errno 113] No route to host)", "does not answer at 192.0.2.11"),
        ("Could not resolve hostname ([Errno -2] Name or service not known)", "does not resolve"),
        ("SSH error (No existing session)", "refuses the login"),
        ("Authentication error (user=a) (Authentication timeout.)", "refuses the login"),
        ("EOF error ()", "starts no SSH session at 192.0.2.11, port 22 (EOF error ())"),
        (
            "SSH error (StrictPolicy: No host key for 192.0.2.11 found in known_hosts)",
            "(ssh-keyscan 192.0.2.11 >> inventory/known)",
        ),
        (
            "SSH host key error (Host key for 192.0.2.11 does not match.)",
            "(ssh-keygen -R 192.0.2.11 -f inventory/known)",
        ),
    ],
)
def test_advice_fits_error_and_its_commands_omit_default_port(error: str, expected: str) -> None:
    end = Stop("192.0.2.11", "192.0.2.11", 22, ("inventory/known",))
    message = connection_advice("app1", Route(end, (), None, Path("config")), error, True)
    assert message.startswith("app1 ") and expected in message
