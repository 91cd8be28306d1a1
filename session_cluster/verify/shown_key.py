"""Reads a host's SSH host key and compares it with known_hosts."""

from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path
from urllib.parse import quote

from paramiko import PKey
from paramiko.hostkeys import HostKeys

from roles.engine.folders import BASE
from roles.engine.member import InventoryHost
from roles.engine.ssh.known_hosts import KeysOfHost, known_hosts
from roles.engine.ssh.login import write_login
from roles.engine.ssh.route import Route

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
        return [BASE / Path(file).expanduser() for file in self.route.known_hosts]

    @property
    def status(self) -> KeyStatus:
        if self.key is None:
            return KeyStatus.UNREACHABLE
        keys = known_hosts(list(map(str, self.files))).lookup(self.route.known_name) or KeysOfHost()
        known = keys.get(self.key.get_name())
        if known is None:
            return KeyStatus.NEW
        return KeyStatus.KNOWN if known == self.key else KeyStatus.CHANGED

    @property
    def line(self) -> str:
        assert self.key is not None
        return f"{self.route.known_name} {self.key.get_name()} {self.key.get_base64()}\n"


def read_host_key(host: InventoryHost, folder: Path) -> HostKey:
    """Connect to a host with OpenSSH as configured, and return the key that it presents."""
    files = folder / quote(host.name, safe="").replace("%", "_")
    login, presented = write_login(host, Path(f"{files}.config")), Path(f"{files}.shown")
    route = login.route
    settings = {**KEY_ONLY_OPTIONS, "UserKnownHostsFile": str(presented)}
    options = [word for name, value in settings.items() for word in ("-o", f"{name}={value}")]
    error = login.run(*options) or ""
    keys = HostKeys(str(presented) if presented.exists() else None).lookup(route.known_name)
    return HostKey(host.name, route, next(iter(keys.values())) if keys else None, error)
