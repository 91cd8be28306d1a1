"""Logs in to the hosts of an inventory with OpenSSH."""

import os
import re
import shlex
import subprocess
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from hashlib import sha256
from os.path import expanduser
from pathlib import Path
from tempfile import TemporaryDirectory, TemporaryFile
from typing import Any

from roles.engine.errors import RefusedError
from roles.engine.folders import BASE
from roles.engine.member import InventoryHost
from roles.engine.ssh.route import Route
from roles.engine.ssh.sudo import ASKING

# pyinfra's settings, and OpenSSH's options for them.
SSH_OPTIONS = {
    "ssh_port": "Port",
    "ssh_user": "User",
    "ssh_key": "IdentityFile",
    "ssh_known_hosts_file": "UserKnownHostsFile",
    "ssh_strict_host_key_checking": "StrictHostKeyChecking",
}
PASSWORDS = ("ssh_password", "ssh_key_password")
# More than the time-outs of the connections to the host and to a jump host.
LIMIT_SECONDS = 30
# What ssh reads as a quote, an escape, a token, a variable or a pattern in a path.
SPECIAL = re.compile(r'["\\%$*?\[\n]')


def ssh_folder() -> "TemporaryDirectory[str]":
    """Return a private folder for ssh's files.

    The path of a socket may have about 100 characters, and macOS's TMPDIR takes half of them.
    """
    return TemporaryDirectory(prefix="ssh-", dir="/tmp" if os.access("/tmp", os.W_OK) else None)


def render_ssh_config(host: InventoryHost, route: Route, folder: Path) -> str:
    """Return OpenSSH's configuration for a host, with a shared connection and links in `folder`.

    Raises RefusedError for a host that needs a password: there is no one to type it.
    """
    for key in PASSWORDS:
        if host.data.get(key):
            raise RefusedError(
                f"{host.name} has {key}, but the verification only supports keys and SSH agents."
            )
    lines = [
        # The name that pyinfra looks up, so that the same blocks of the configuration apply.
        f'Host "{route.end.name}"',
        *_options(host.data, folder),
        # Not for jump hosts: one host would be reached over the connection of another, which may
        # end first.
        "    ControlMaster auto",
        f"    ControlPath {folder}/%C",
        "Host *",
        "    BatchMode yes",
        "    LogLevel ERROR",
        "    ConnectTimeout 5",
        f'    Include "{_in_plain_folder(route.configuration, folder)}"',
        *([] if host.data.get("ssh_config_file") else ["    Include /etc/ssh/ssh_config"]),
    ]
    return "\n".join(lines) + "\n"


def _options(data: Mapping[str, Any], folder: Path) -> list[str]:
    return [
        f'    {option} "{_value(key, data[key], folder)}"'
        for key, option in SSH_OPTIONS.items()
        if data.get(key)
    ]


def _value(key: str, value: Any, folder: Path) -> str:
    if key not in ("ssh_key", "ssh_known_hosts_file"):
        return str(value)
    # In paths, ssh expands tokens such as %h.
    return _in_plain_folder(BASE / expanduser(value), folder).replace("%", "%%")


def _in_plain_folder(file: Path, folder: Path) -> str:
    """Return a file's path, through a link if its folder's name has what ssh can't escape."""
    if not SPECIAL.search(str(file.parent)):
        return str(file)
    link = folder / sha256(bytes(file.parent)).hexdigest()[:16]
    with suppress(FileExistsError):
        link.symlink_to(file.parent)
    return str(link / file.name)


@dataclass(frozen=True)
class SshLogin:
    """The login for a host: route, user, configuration file and sudo's password."""

    route: Route
    user: str | None
    config: Path
    # Hidden in the output of failed checks.
    sudo_password: str | None = field(default=None, repr=False)

    def command(self, *options: str) -> list[str]:
        """Return the ssh command, to which a command for the host can be added."""
        return ["ssh", "-F", str(self.config), *options, self.route.end.name]

    def connect(self) -> str | None:
        """Open the shared connection; return the error if that fails."""
        name = self.route.end.name
        destination = shlex.quote(f"{self.user}@{name}" if self.user else name)
        error = self.run("-fN")
        return error and f"{error.rstrip('.')}. Debug it with: ssh -v {destination}"

    def output(self, script: str, sudo: bool = False) -> list[str]:
        """Run a script over the shared connection; return its lines."""
        shell = "sudo /bin/sh -s" if sudo else "sh -s"
        if sudo and self.sudo_password:
            shell, script = f"{ASKING} /bin/sh -s", f"{self.sudo_password}\n{script}"
        command = [*self.command(), shell]
        ended = subprocess.run(command, input=script.encode(), capture_output=True, check=False)
        return ended.stdout.decode(errors="replace").splitlines()

    def hang_up(self) -> None:
        self.run("-O", "exit")

    def run(self, *options: str) -> str | None:
        """Run ssh; return its output in one line if it failed."""
        # Not a pipe, which the ssh process for a jump host would keep open.
        with TemporaryFile("w+", encoding="utf-8", errors="replace") as output:
            try:
                ended = subprocess.run(
                    self.command(*options),
                    stdin=subprocess.DEVNULL,
                    stdout=output,
                    stderr=output,
                    check=False,
                    timeout=LIMIT_SECONDS,
                )
            except FileNotFoundError:
                return "ssh is not installed on this machine"
            except subprocess.TimeoutExpired:
                return f"ssh did not finish within {LIMIT_SECONDS} s"
            output.seek(0)
            # It says nothing if a ProxyCommand has closed the pipe before ssh writes to it.
            said = " ".join(output.read().split()) or f"ssh ended with status {ended.returncode}"
            return said if ended.returncode else None
