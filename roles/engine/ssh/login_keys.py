"""Private keys that ssh supports and pyinfra doesn't: PKCS#8, and keys in an SSH agent."""

import subprocess
from io import StringIO
from os.path import expanduser
from pathlib import Path

from cryptography.exceptions import UnsupportedAlgorithm
from cryptography.hazmat.primitives.serialization import (
    Encoding,
    NoEncryption,
    PrivateFormat,
    load_pem_private_key,
    load_ssh_private_key,
)
from paramiko import Agent, ECDSAKey, Ed25519Key, PKey, RSAKey, SSHException

from roles.engine.folders import BASE

PKCS8 = (b"-----BEGIN PRIVATE KEY-----", b"-----BEGIN ENCRYPTED PRIVATE KEY-----")


def read_special_key(file: str, password: str | None) -> PKey | None:
    """Return a key that pyinfra can't read or would ask a password for; None for any other."""
    path = BASE / expanduser(file)
    content = path.read_bytes() if path.is_file() else b""
    if not password and _is_encrypted(content):
        return _agent_key(path)
    return _as_openssh(content, password) if content.lstrip().startswith(PKCS8) else None


def _is_encrypted(content: bytes) -> bool:
    for load in (load_ssh_private_key, load_pem_private_key):
        try:
            load(content, None)
            return False
        except TypeError:
            return True
        except (ValueError, UnsupportedAlgorithm):
            continue
    return False


def _agent_key(path: Path) -> PKey | None:
    """Return the key from an SSH agent, found by its fingerprint."""
    shown = subprocess.run(["ssh-keygen", "-lf", path], capture_output=True, text=True, check=False)
    agent = Agent()
    found = (key for key in agent.get_keys() if key.fingerprint in shown.stdout.split())
    key = next(found, None)
    if key is None:
        agent.close()
    return key


def _as_openssh(content: bytes, password: str | None) -> PKey | None:
    try:
        key = load_pem_private_key(content, password.encode() if password else None)
        text = key.private_bytes(Encoding.PEM, PrivateFormat.OpenSSH, NoEncryption()).decode()
    except (ValueError, TypeError, UnsupportedAlgorithm):
        return None
    for kind in (RSAKey, ECDSAKey, Ed25519Key):
        try:
            return kind.from_private_key(StringIO(text))
        except SSHException:
            continue
    return None
