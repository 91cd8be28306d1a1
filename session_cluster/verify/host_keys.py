"""Compares the SSH host keys of an inventory's hosts with known_hosts.

python -m session_cluster.verify.host_keys INVENTORY [--add]
"""

import sys
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from enum import StrEnum
from pathlib import Path
from urllib.parse import quote

import click
from paramiko import PKey
from paramiko.hostkeys import HostKeys
from rich.console import Console
from rich.table import Table

from roles.engine.errors import RefusedError
from roles.engine.folders import BASE
from roles.engine.inventory_file import read_inventory
from roles.engine.member import InventoryHost
from roles.engine.ssh.connecting import changed_key_advice
from roles.engine.ssh.known_hosts import KnownHost
from roles.engine.ssh.login import write_login
from roles.engine.ssh.prompts import ssh_folder
from roles.engine.ssh.route import SshRoute

# The ssh options for fetching a host's key without logging in. A host presents its key before
# authentication, so ssh records the key even though authentication then fails.
KEY_ONLY_OPTIONS = {
    "StrictHostKeyChecking": "accept-new",
    "GlobalKnownHostsFile": "/dev/null",
    "HashKnownHosts": "no",
    "PreferredAuthentications": "none",
    "ControlPath": "none",
}
# Wide enough for a fingerprint in one line, which is easier to compare.
TABLE_WIDTH = 160
COMPARE = (
    "Compare each new fingerprint with the host's own, on its console (ssh-keygen -lf "
    "/etc/ssh/ssh_host_ed25519_key.pub) or in your provider's control panel."
)


class KeyStatus(StrEnum):
    """The result of comparing a host key with known_hosts."""

    KNOWN = "known"
    NEW = "new"
    CHANGED = "different key"
    REVOKED = "revoked"
    UNREACHABLE = "unreachable"


@dataclass(frozen=True)
class HostKey:
    """The key that a host presents. If fetching it failed, `key` is None and `error` says why."""

    name: str
    route: SshRoute
    key: PKey | None
    error: str = ""

    @property
    def file(self) -> Path:
        """Return the known_hosts file to which a new key is added."""
        return BASE / Path(self.route.known_hosts[0]).expanduser()

    @property
    def status(self) -> KeyStatus:
        if self.key is None:
            return KeyStatus.UNREACHABLE
        known = KnownHost(self.route)
        if known.revocation(self.key):
            return KeyStatus.REVOKED
        if known.lists(self.key):
            return KeyStatus.KNOWN
        # The operator may confirm a key of another type, or the successor of a revoked key.
        same_type = (key for key in known.keys if key.get_name() == self.key.get_name())
        return KeyStatus.NEW if all(map(known.revocation, same_type)) else KeyStatus.CHANGED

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


def _table(found: Sequence[HostKey]) -> Table:
    table = Table("HOST", "HOST KEY", "IN KNOWN_HOSTS")
    for host in found:
        key = f"{host.key.get_name()} {host.key.fingerprint}" if host.key else host.error
        table.add_row(host.name, key, host.status)
    return table


def add(found: Sequence[HostKey]) -> None:
    """Add each key to the first known_hosts file of its host."""
    for host in found:
        first = host.file
        first.parent.mkdir(parents=True, exist_ok=True)
        known = first.read_bytes() if first.exists() else b""
        with first.open("a", encoding="utf-8") as file:
            # A hand-edited file may lack the final newline.
            file.write(host.line if known[-1:] in (b"", b"\n") else f"\n{host.line}")


def compare(inventory: str, adds_keys: bool, is_quiet_if_known: bool = False) -> bool:
    """Show the hosts' keys, add new ones if wanted, and return whether all were known or added."""
    hosts = read_inventory(inventory)
    with ssh_folder() as folder, ThreadPoolExecutor(len(hosts)) as pool:
        found = list(pool.map(lambda host: read_host_key(host, Path(folder)), hosts))
    if is_quiet_if_known and all(host.status is KeyStatus.KNOWN for host in found):
        return True
    Console(width=TABLE_WIDTH).print(_table(found))
    for host in found:
        if host.status is KeyStatus.CHANGED:
            click.echo(changed_key_advice(host.name, host.route))
    new = [host for host in found if host.status is KeyStatus.NEW]
    if new:
        click.echo(COMPARE)
    if new and (adds_keys or (sys.stdin.isatty() and click.confirm("Add the new keys?"))):
        add(new)
        click.echo(f"Keys added: {len(new)}.")
    return all(host.status is KeyStatus.KNOWN for host in found)


@click.command(context_settings={"help_option_names": ["-h", "--help"]})
@click.argument("inventory")
@click.option(
    "--add",
    "adds_keys",
    is_flag=True,
    help="Add new keys without asking. First run without --add, and verify the fingerprints.",
)
def main(inventory: str, adds_keys: bool) -> None:
    """Show the SSH keys of the hosts in INVENTORY, and offer to add new keys to known_hosts."""
    try:
        are_known = compare(inventory, adds_keys)
    except RefusedError as error:
        sys.exit(f"{error}")
    if not are_known and not adds_keys:
        click.echo("Not all SSH keys are known. To add new keys, run this again with --add.")
    sys.exit(not are_known)


if __name__ == "__main__":
    main()
