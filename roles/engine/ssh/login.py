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
from tempfile import TemporaryFile, mkstemp
from typing import Any

from roles.engine.folders import BASE
from roles.engine.known_secrets import remember
from roles.engine.member import InventoryHost
from roles.engine.ssh.authentication import inventory_key
from roles.engine.ssh.prompts import (
    PROMPTS,
    can_prompt,
    passphrase_prompt,
    password_prompts,
    ssh_environment,
)
from roles.engine.ssh.route import SshRoute, read_route, unsupported_connector
from roles.engine.ssh.sudo import SUDO_WITH_PASSWORD

# Maps pyinfra's settings to the equivalent OpenSSH options.
SSH_OPTIONS = {
    "ssh_port": "Port",
    "ssh_user": "User",
    "ssh_key": "IdentityFile",
    "ssh_known_hosts_file": "UserKnownHostsFile",
    "ssh_strict_host_key_checking": "StrictHostKeyChecking",
}
# How long an ssh process may run before it is killed. The limit is longer than the connection
# timeouts for the host and a jump host, so that ssh can report a failed connection itself.
LIMIT_SECONDS = 30
# Matches the characters that have a special meaning in a path in ssh_config, such as % and *.
SPECIAL = re.compile(r'["\\%$*?\[\n]')


def write_login(host: InventoryHost, config: Path, sudo_password: str | None = None) -> "SshLogin":
    """Write a host's OpenSSH configuration to `config`, and return the login that uses it.

    `config` must be in a private folder. Raises RefusedError if the SSH settings are unusable.
    """
    route, data, folder = read_route(host.name, host.data), host.data, config.parent
    if route.name.startswith("@"):
        raise unsupported_connector(host.name)
    if password := data.get("ssh_password"):
        PROMPTS.answers.update(dict.fromkeys(password_prompts(route), password))
    if passphrase := data.get("ssh_key_password"):
        key = inventory_key(data)
        files = [_ssh_safe_path(Path(key), folder)] if key else route.paths("identityfile")
        PROMPTS.answers.update(dict.fromkeys(map(passphrase_prompt, files), passphrase))
    remember(PROMPTS.answers.values())
    config.write_bytes(os.fsencode(_render_config(host, route, folder)))
    return SshLogin(route, data.get("ssh_user"), config, sudo_password)


def _render_config(host: InventoryHost, route: SshRoute, folder: Path) -> str:
    """Return an ssh_config that multiplexes one connection, with its control socket in `folder`."""
    lines = [
        # Use the same host name as pyinfra, which opens a separate connection to this host. Both
        # connections then match the same Host blocks in the user's ssh configuration.
        f'Host "{route.name}"',
        *_options(host.data, folder),
        # Keep ControlMaster out of `Host *`, where it would also apply to a jump host. All tunnels
        # through the jump host would then share one ssh process. The exit of that process would
        # disconnect every host behind the jump host.
        "    ControlMaster auto",
        f"    ControlPath {folder}/%C",
        # Override options that the user may have configured for interactive logins.
        "    RemoteCommand none",
        "    RequestTTY no",
        "    ClearAllForwardings yes",
        "Host *",
        *([] if can_prompt() or PROMPTS.answers else ["    BatchMode yes"]),
        "    LogLevel ERROR",
        # Set ConnectTimeout only for direct connections. With a jump host, the timeout could expire
        # while the user is still typing the password for the jump host.
        *([] if route.proxy_command else ["    ConnectTimeout 5"]),
        f'    Include "{_ssh_safe_path(_includable(route, folder), folder)}"',
        *([] if host.data.get("ssh_config_file") else ["    Include /etc/ssh/ssh_config"]),
    ]
    return "\n".join(lines) + "\n"


def _includable(route: SshRoute, folder: Path) -> Path:
    """Return the user's configuration, or a private copy of it if it is an ssh_config_file.

    `ssh -F` reads a file that others may write to, as in a checkout made with umask 002. Include
    refuses such a file.
    """
    if not route.config_file:
        return route.configuration
    descriptor, copy = mkstemp(prefix="included-", dir=folder)
    with open(descriptor, "wb") as file:
        file.write(route.configuration.read_bytes())
    return Path(copy)


def _options(data: Mapping[str, Any], folder: Path) -> list[str]:
    return [
        f'    {option} "{_value(key, data[key], folder)}"'
        for key, option in SSH_OPTIONS.items()
        if data.get(key)
    ]


def _value(key: str, value: Any, folder: Path) -> str:
    if key not in ("ssh_key", "ssh_known_hosts_file"):
        return str(value)
    # Escape %, because ssh expands tokens such as %h in paths.
    return _ssh_safe_path(BASE / expanduser(value), folder).replace("%", "%%")


def _ssh_safe_path(file: Path, folder: Path) -> str:
    """Return a path to `file` that is safe to write into ssh's configuration.

    If the file's directory has special characters (`SPECIAL`), create a symlink to that directory
    in `folder`, and return the path through the symlink.
    """
    if not SPECIAL.search(str(file.parent)):
        return str(file)
    link = folder / sha256(bytes(file.parent)).hexdigest()[:16]
    with suppress(FileExistsError):
        link.symlink_to(file.parent)
    return str(link / file.name)


@dataclass(frozen=True)
class SshLogin:
    """Runs OpenSSH for one host, with the configuration file that `write_login` has written."""

    route: SshRoute
    user: str | None
    config: Path
    # Excluded from repr(), so that the password stays secret if a failure report prints this
    # object.
    sudo_password: str | None = field(default=None, repr=False)

    def command(self, *options: str) -> list[str]:
        """Return ssh's command line. The caller can append a command to run on the host."""
        return ["ssh", "-F", str(self.config), *options, self.route.name]

    def connect(self) -> str | None:
        """Open the master connection that later ssh calls share; return an error or None."""
        name = self.route.name
        destination = shlex.quote(f"{self.user}@{name}" if self.user else name)
        error = self.run("-fN")
        return error and f"{error.rstrip('.')}. Debug it with: ssh -v {destination}"

    def output(self, script: str, sudo: bool = False) -> list[str]:
        """Run a shell script over the master connection, and return its output lines."""
        shell = "sudo /bin/sh -s" if sudo else "sh -s"
        if sudo and self.sudo_password:
            shell, script = f"{SUDO_WITH_PASSWORD} /bin/sh -s", f"{self.sudo_password}\n{script}"
        command = [*self.command(), shell]
        result = subprocess.run(command, input=script.encode(), capture_output=True, check=False)
        return result.stdout.decode(errors="replace").splitlines()

    def hang_up(self) -> None:
        self.run("-O", "exit")

    def run(self, *options: str) -> str | None:
        """Run ssh. Return None on success, or else ssh's output joined into one line."""
        # Capture the output in a file. Reading a pipe would block, because the background ssh
        # process for a jump host would keep the pipe open.
        with TemporaryFile("w+", encoding="utf-8", errors="replace") as output:
            try:
                process = subprocess.Popen(
                    self.command(*options),
                    stdin=subprocess.DEVNULL,
                    stdout=output,
                    stderr=output,
                    env=ssh_environment(),
                )
            except FileNotFoundError:
                return "ssh is not installed on this machine"
            if not _wait_or_kill(process):
                return f"ssh did not finish within {LIMIT_SECONDS} s"
            output.seek(0)
            # Fall back to the exit status, because ssh can fail without any output if its
            # ProxyCommand exits early.
            message = (
                " ".join(output.read().split()) or f"ssh ended with status {process.returncode}"
            )
            return message if process.returncode else None


def _wait_or_kill(process: "subprocess.Popen[bytes]") -> bool:
    """Return whether ssh exits within `LIMIT_SECONDS`, and kill it otherwise.

    The time that the user takes to answer a prompt doesn't count.
    """
    for _ in range(LIMIT_SECONDS):
        with suppress(subprocess.TimeoutExpired):
            process.wait(1)
            return True
        PROMPTS.wait_for_user()
    process.kill()
    process.wait()
    return False
