"""Runs commands as root on hosts whose sudo needs a password."""

import shlex
import subprocess
from typing import Any

from testinfra.backend.base import CommandResult
from testinfra.backend.ssh import SshBackend

from roles.engine.ssh.sudo import SUDO_WITH_PASSWORD


class SshWithPassword(SshBackend):  # type: ignore[misc]
    """testinfra's OpenSSH backend, with sudo's password passed through standard input."""

    def __init__(self, hostspec: str, password: str, **options: Any) -> None:
        super().__init__(hostspec, sudo=True, **options)
        self._password = password

    def get_sudo_command(self, command: str, sudo_user: str | None) -> str:
        user = f" -u {shlex.quote(sudo_user)}" if sudo_user else ""
        return f"{SUDO_WITH_PASSWORD}{user} /bin/sh -c {shlex.quote(command)}"

    def run_local(self, command: str, *args: str) -> CommandResult:
        encoded = self.encode(self.quote(command, *args))
        ended = subprocess.run(
            encoded,
            shell=True,
            # `self.encode` would run a command to learn the host's encoding, and so never end.
            input=f"{self._password}\n".encode(),
            capture_output=True,
            check=False,
        )
        return self.result(ended.returncode, encoded, ended.stdout, ended.stderr)
