"""Reads a host's SSH host key and compares it with known_hosts."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum
from os import fsencode
from pathlib import Path

from paramiko import PKey
from paramiko.hostkeys import HostKeys

from roles.engine.folders import BASE
from roles.engine.member import InventoryHost
from roles.engine.ssh.login import SshLogin, render_ssh_config
from roles.engine.ssh.route import Route, read_route

# A host presents its key before authentication, so no login is needed.
KEY_ONLY_OPTIONS = {
    "StrictHostKeyChecking": "accept-new",
    "GlobalKnownHostsFile": "/dev/null",
    "HashKnownHosts": "no",
    "PreferredAuthentications": "none",
    "ControlPath": "none",
}


class KeyStatus(StrEnum):
    """The result of comparing a host key with known_hosts."""

    KNOWN = "known"
    NEW = "new"
    CHANGED = "different key"
    UNREACHABLE = "unreachable"


@dataclass(frozen=True)
class HostKey:
    """The key that a host presents; `error` tells why there is no `key`."""

    name: str
    route: Route
    key: PKey | None
    error: str = ""

    @property
    def files(self) -> list[Path]:
        """Return the known_hosts files; new keys are added to the first."""
        return [BASE / Path(file).expanduser() for file in self.route.end.known_hosts]

    @property
    def status(self) -> KeyStatus:
        if self.key is None:
            return KeyStatus.UNREACHABLE
        known = _keys(self.files, self.route).get(self.key.get_name())
        if known is None:
            return KeyStatus.NEW
        return KeyStatus.KNOWN if known == self.key else KeyStatus.CHANGED

    @property
    def line(self) -> str:
        assert self.key is not None
        return f"{self.route.end.known_name} {self.key.get_name()} {self.key.get_base64()}\n"


def _keys(files: Sequence[Path], route: Route) -> Mapping[str, PKey]:
    """Return the keys in the files for the host at the end of the route, by type."""
    keys = HostKeys()
    for file in filter(Path.is_file, files):
        keys.load(str(file))
    return keys.lookup(route.end.known_name) or {}


def read_host_key(host: InventoryHost, folder: Path) -> HostKey:
    """Connect to a host with OpenSSH as configured, and return the key that it presents."""
    route = read_route(host.name, host.data)
    config, presented = folder / f"{host.name}.config", folder / f"{host.name}.shown"
    config.write_bytes(fsencode(render_ssh_config(host, route, folder)))
    settings = {**KEY_ONLY_OPTIONS, "UserKnownHostsFile": str(presented)}
    options = [word for name, value in settings.items() for word in ("-o", f"{name}={value}")]
    error = SshLogin(route, None, config).run(*options) or ""
    keys = _keys([presented], route)
    return HostKey(host.name, route, next(iter(keys.values()), None), error)
