"""Test private keys that pyinfra can't read: PKCS#8 files, and keys in an SSH agent."""

import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from roles.engine.ssh.login_keys import read_special_key


def make_key(file: Path, kind: str, password: str = "") -> str:
    """Create a key and return its fingerprint."""
    command = ["ssh-keygen", "-q", "-t", kind, "-N", password, "-f", str(file)]
    subprocess.run(command, check=True)
    output = subprocess.run(["ssh-keygen", "-lf", file], capture_output=True, text=True, check=True)
    return output.stdout.split()[1]


@pytest.mark.parametrize("kind", ["rsa", "ecdsa"])
@pytest.mark.parametrize("password", ["", "secret"])
def test_pkcs8_key_is_read(tmp_path: Path, kind: str, password: str) -> None:
    file = tmp_path / "key"
    fingerprint = make_key(file, kind, password)
    change = ["ssh-keygen", "-q", "-p", "-m", "PKCS8", "-P", password, "-N", password, "-f", file]
    subprocess.run(change, check=True)
    assert "PRIVATE KEY-----" in file.read_text().splitlines()[0]
    key = read_special_key(str(file), password or None)
    assert key and key.fingerprint == fingerprint


@pytest.fixture
def agent(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """Start a separate SSH agent for the test."""
    socket = tmp_path / "agent"
    with subprocess.Popen(["ssh-agent", "-D", "-a", socket], stdout=subprocess.PIPE) as process:
        assert process.stdout and process.stdout.readline()
        monkeypatch.setenv("SSH_AUTH_SOCK", str(socket))
        yield
        process.terminate()


def test_encrypted_key_is_taken_from_agent(tmp_path: Path, agent: None) -> None:
    file, askpass = tmp_path / "key", tmp_path / "answer"
    fingerprint = make_key(file, "ed25519", "secret")
    assert read_special_key(str(file), None) is None
    askpass.write_text("#!/bin/sh\necho secret\n")
    askpass.chmod(0o755)
    environment = os.environ | {"SSH_ASKPASS": str(askpass), "SSH_ASKPASS_REQUIRE": "force"}
    subprocess.run(["ssh-add", "-q", file], env=environment, check=True)
    key = read_special_key(str(file), None)
    assert key and key.fingerprint == fingerprint
    key.agent.close()


def test_other_keys_are_left_to_pyinfra(tmp_path: Path) -> None:
    make_key(tmp_path / "key", "ed25519")
    (tmp_path / "nonsense").write_text("nonsense")
    for name in ("key", "nonsense", "nowhere"):
        assert read_special_key(str(tmp_path / name), None) is None
