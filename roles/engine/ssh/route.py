"""Resolves a host's route (address, port, user, jump hosts and other options) with `ssh -G`.

The host's settings in the inventory take precedence over ssh's configuration.
"""

import re
import shlex
import subprocess
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cache
from getpass import getuser
from os import devnull
from os.path import expanduser, expandvars, isfile
from pathlib import Path
from typing import Any

from roles.agent.facts import Found, facts_in
from roles.engine.errors import RefusedError
from roles.engine.folders import BASE

SSH_PORT = 22
USER_CONFIGURATION = "~/.ssh/config"
KNOWN_HOSTS = "~/.ssh/known_hosts"
SYSTEM_KNOWN_HOSTS = "/etc/ssh/ssh_known_hosts /etc/ssh/ssh_known_hosts2"
# The value of an option that names no file.
NO_FILE = "none"
# The tokens whose values only ssh knows for certain; %C differs between its versions. `ssh -G`
# expands them in ControlPath, which a route doesn't need otherwise.
LOCAL_TOKENS = ("%C", "%i", "%L", "%l", "%u")
# One host in ProxyJump: [user@]host[:port]. ssh puts a numeric address into brackets.
JUMP_HOST = re.compile(r"(?:ssh://)?(?:(?P<user>.+)@)?\[?(?P<name>.+?)]?(?::(?P<port>\d+))?")


@dataclass(frozen=True)
class SshRoute:
    """A host's name in ssh's configuration, and the options that ssh would use for it."""

    name: str
    options: Found
    # The inventory's ssh_config_file and ssh_known_hosts_file; "" if they are not set.
    config_file: str = ""
    known_hosts_file: str = ""

    def option(self, name: str, default: str = "") -> str:
        return next(iter(self.options.get(name, ())), default)

    def paths(self, name: str) -> list[str]:
        """Return the files of an option such as "identityfile"."""
        return [expanduser(expandvars(self._expand(path))) for path in self.options.get(name, ())]

    @property
    def address(self) -> str:
        return self.option("hostname", self.name)

    @property
    def port(self) -> int:
        return int(self.option("port") or SSH_PORT)

    @property
    def user(self) -> str:
        return self.option("user") or getuser()

    @property
    def configuration(self) -> Path:
        return Path(self.config_file or expanduser(USER_CONFIGURATION))

    @property
    def known_hosts(self) -> tuple[str, ...]:
        if self.known_hosts_file:
            return (self.known_hosts_file,)
        # New keys go into the first file, so there must be one.
        return tuple(_files_in(self.option("userknownhostsfile", KNOWN_HOSTS))) or (devnull,)

    @property
    def system_known_hosts(self) -> tuple[str, ...]:
        return tuple(_files_in(self.option("globalknownhostsfile", SYSTEM_KNOWN_HOSTS)))

    @property
    def revocation_lists(self) -> tuple[str, ...]:
        return tuple(_files_in(self.option("revokedhostkeys", NO_FILE)))

    @property
    def known_name(self) -> str:
        """Return the name under which known_hosts has the host's key."""
        plain = self.address if self.port == SSH_PORT else f"[{self.address}]:{self.port}"
        return self.option("hostkeyalias", plain)

    @property
    def ssh(self) -> list[str]:
        return ["ssh", "-F", self.config_file] if self.config_file else ["ssh"]

    @property
    def proxy_command(self) -> str:
        """Return the shell command that connects to the host's sshd; "" for a direct connection.

        For ProxyJump, this is the `ssh -W` that OpenSSH itself runs.
        """
        *earlier, last = self._expand(self.option("proxyjump")).split(",")
        jump = JUMP_HOST.fullmatch(last)
        if not jump:
            return self._expand(self.option("proxycommand"))
        flags = {"-l": jump["user"], "-p": jump["port"], "-J": ",".join(earlier)}
        given = [word for flag, value in flags.items() if value for word in (flag, value)]
        return shlex.join([*self.ssh, *given, "-W", f"[{self.address}]:{self.port}", jump["name"]])

    def _expand(self, text: str) -> str:
        """Replace the tokens that `ssh -G` leaves in commands and paths (ssh_config(5))."""
        tokens = {
            **dict(zip(LOCAL_TOKENS, self.option("controlpath").split("/"), strict=False)),
            "%%": "%",
            "%d": expanduser("~"),
            "%h": self.address,
            "%k": self.option("hostkeyalias", self.name),
            "%n": self.name,
            "%p": str(self.port),
            "%r": self.user,
        }
        return re.sub("%.", lambda token: tokens.get(token[0], token[0]), text)


def _files_in(option: str) -> Iterator[str]:
    """Split a list of files, which `ssh -G` prints without quotes.

    A space belongs to a path, unless an absolute path follows or the words name existing files.
    """
    if option.lower() == NO_FILE:
        return
    for part in re.split(" (?=[/~])", option):
        words = part.split()
        is_list = not isfile(expanduser(part)) and any(isfile(expanduser(w)) for w in words)
        yield from words if is_list else [part]


def read_route(name: str, data: Mapping[str, Any]) -> SshRoute:
    """Return the route to an inventory's host; raises RefusedError for a broken configuration."""
    configured_file = data.get("ssh_config_file")
    file = str(BASE / configured_file) if configured_file else ""
    if configured_file and not isfile(file):
        raise RefusedError(
            f"The ssh_config_file of {name}, {configured_file}, is not a file on this machine: "
            "correct its path."
        )
    hostname = str(data.get("ssh_hostname") or name)
    user, port = str(data.get("ssh_user") or ""), str(data.get("ssh_port") or "")
    # A name such as @local selects a pyinfra connector other than SSH, so don't pass it to ssh.
    options = {} if hostname.startswith("@") else _options(hostname, file, user, port)
    route = SshRoute(hostname, options, file, str(data.get("ssh_known_hosts_file") or ""))
    _refuse_jump_cycle(route)
    return route


@cache
def _options(name: str, file: str, user: str, port: str) -> Found:
    flags = {"-F": file, "-l": user, "-p": port, "-S": "/".join(LOCAL_TOKENS)}
    given = [word for flag, value in flags.items() if value for word in (flag, value)]
    try:
        # Set no timeout. A `Match exec` command in ssh's configuration may wait for the user to
        # sign in.
        result = subprocess.run(
            ["ssh", "-G", *given, "--", name],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            check=False,
        )
    except FileNotFoundError:
        # ssh is not installed. paramiko can still connect to hosts that need no jump host.
        return {"user": [user], "port": [port]}
    if result.returncode:
        error = " ".join(result.stderr.decode(errors="replace").split())
        raise RefusedError(
            f"ssh's configuration {file or USER_CONFIGURATION} can't be read for {name} ({error}): "
            f"fix it, then test it with ssh -G {name}."
        )
    return facts_in(result.stdout.decode(errors="replace").splitlines())


def _refuse_jump_cycle(route: SshRoute) -> None:
    """Raise RefusedError for a ProxyJump cycle, in which ssh would spawn processes endlessly."""
    file, seen = route.config_file, {(route.name, "", "")}
    while jump := JUMP_HOST.fullmatch(route.option("proxyjump").partition(",")[0]):
        name, user, port = jump["name"], jump["user"] or "", jump["port"] or ""
        if (name, user, port) in seen:
            raise RefusedError(
                f"ssh's configuration {route.configuration} makes {name} its own jump host: "
                f"exclude it from the pattern that sets the jump host, as in "
                f"`Host 10.0.0.* !{name}`."
            )
        seen.add((name, user, port))
        route = SshRoute(name, _options(name, file, user, port), file)


def ssh_alias(name: str) -> str | None:
    """Return the HostName of an alias in ssh's configuration, or None if `name` is not an alias."""
    address = read_route(name, {}).address
    return None if address.lower() == name.lower() else address


def unsupported_connector(name: str) -> RefusedError:
    return RefusedError(
        f"{name} uses a pyinfra connector other than SSH, which the kit needs to forward ports and "
        "to stream files. Run sshd on that host, and write its address into the inventory instead. "
        "That also works for this machine itself."
    )
