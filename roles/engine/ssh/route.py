"""The SSH route to a host, from the host's data and ssh's configuration, as pyinfra uses them."""

import re
import subprocess
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cache
from os.path import isfile
from pathlib import Path
from shutil import which
from typing import Any

from paramiko import SSHConfig
from paramiko.config import SSHConfigDict
from pyinfra.connectors.sshuserclient.client import SSHClient

from roles.engine.errors import RefusedError
from roles.engine.folders import BASE
from roles.engine.ssh.known_hosts import known_hosts

NO_FILE = "none"
# ssh -G prints true and false where pyinfra expects yes and no.
YES_OR_NO = {"stricthostkeychecking true": "yes", "stricthostkeychecking false": "no"}
BRACKETS = re.compile(r"\[([^\]]+)\]")
SSH_PORT = 22
CONFIGURATION = "~/.ssh/config"
KNOWN_HOSTS = "~/.ssh/known_hosts"


class UnreadableError(Exception):
    """ssh can't read its configuration; the message is ssh's."""


@dataclass(frozen=True)
class SshSays:
    """ssh's configuration: from a file, or the user's and the system's."""

    file: str | None

    def lookup(self, name: str) -> SSHConfigDict:
        """Return the options for a host that differ from ssh's defaults."""
        if name.startswith("@"):
            # A host that pyinfra reaches without ssh, such as @local.
            return SSHConfig().lookup(name)
        # Only the name differs by host, so one call of ssh has the defaults of all hosts.
        defaults = {*_options("any", NO_FILE), f"hostname {name.lower()}"}
        lines = (line for line in _options(name, self.file) if not line.startswith("host "))
        text = "\n".join(
            ["Host *", *(_for_pyinfra(each) for each in lines if each not in defaults)]
        )
        return SSHConfig.from_text(text).lookup(name)


@cache
def _options(name: str, file: str | None) -> tuple[str, ...]:
    command = ["ssh", "-G", *(["-F", file] if file else []), "--", name]
    # No time limit, as in ssh itself: a `Match exec` may wait for the user to sign in.
    ended = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, check=False)
    if ended.returncode:
        raise UnreadableError(" ".join(ended.stderr.decode(errors="replace").split()))
    return tuple(ended.stdout.decode(errors="replace").splitlines())


def _for_pyinfra(line: str) -> str:
    key, _, value = line.partition(" ")
    # ssh writes some names of jump hosts in brackets.
    value = BRACKETS.sub(r"\1", value) if key == "proxyjump" else value
    return f"{key} {YES_OR_NO.get(line, value)}"


def read_configuration(file: str | None = None) -> SshSays | None:
    """Return ssh's configuration for pyinfra; None if ssh isn't installed."""
    return SshSays(file) if which("ssh") else None


@dataclass(frozen=True)
class Stop:
    """An SSH server on the route; `name` is its name in ssh's configuration.

    `checking` is its StrictHostKeyChecking; None means pyinfra's default.
    """

    name: str
    address: str
    port: int
    known_hosts: tuple[str, ...]
    checking: str | None = None

    @property
    def known_name(self) -> str:
        return self.address if self.port == SSH_PORT else f"[{self.address}]:{self.port}"

    @property
    def is_unknown(self) -> bool:
        """Return whether the host key is unknown, so that pyinfra would stop."""
        if self.checking not in (None, "ask", "yes"):
            return False
        return known_hosts(self.known_hosts).lookup(self.known_name) is None


@dataclass(frozen=True)
class Route:
    """The host itself, its jump hosts or ProxyCommand, and the file that configures them."""

    end: Stop
    jumps: tuple[Stop, ...]
    proxy_command: str | None
    configuration: Path


def read_route(name: str, data: Mapping[str, Any]) -> Route:
    """Return the route to the host with that name and data.

    Raises RefusedError for a configuration that pyinfra can't use.
    """
    own = data.get("ssh_config_file")
    path = BASE / own if own else Path(CONFIGURATION).expanduser()
    if own and not isfile(path):
        raise RefusedError(
            f"The ssh_config_file of {name}, {own}, is not a file on this machine: correct its "
            "path."
        )
    hostname = str(data.get("ssh_hostname") or name)
    try:
        configuration = read_configuration(str(path) if own else None) or SSHConfig()
        options = configuration.lookup(hostname)
        end = Stop(
            hostname,
            options["hostname"],
            int(data.get("ssh_port") or options.get("port") or SSH_PORT),
            (str(file),) if (file := data.get("ssh_known_hosts_file")) else _known_hosts(options),
        )
        jumps = tuple(_jumps(configuration, hostname, (hostname,), path))
        return Route(end, jumps, options.get("proxycommand"), path)
    except RefusedError:
        raise
    except Exception as error:
        raise RefusedError(
            f"ssh's configuration {path} can't be read for {name} ({error}): fix it, then test it "
            f"with ssh -G {hostname}."
        ) from None


def _jumps(
    configuration: SshSays | SSHConfig, name: str, before: tuple[str, ...], path: Path
) -> Iterator[Stop]:
    options = configuration.lookup(name)
    jumps = options.get("proxyjump", "").split(",") if "proxycommand" not in options else []
    for jump in filter(None, jumps):
        host, login = SSHClient.derive_shorthand(configuration, jump)
        # pyinfra would follow a cycle forever.
        if host in before:
            raise RefusedError(
                f"ssh's configuration {path} makes {host} its own jump host: exclude it from the "
                f"pattern that sets the jump host, as in `Host 10.0.0.* !{host}`."
            )
        yield from _jumps(configuration, host, (*before, host), path)
        options = configuration.lookup(host)
        yield Stop(
            host,
            options["hostname"],
            int(login["port"]),
            _known_hosts(options),
            options.get("stricthostkeychecking"),
        )


def _known_hosts(options: Mapping[str, str]) -> tuple[str, ...]:
    return tuple(options.get("userknownhostsfile", KNOWN_HOSTS).split())
