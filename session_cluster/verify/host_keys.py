"""Compares the SSH host keys of an inventory's hosts with known_hosts.

python -m session_cluster.verify.host_keys INVENTORY [--add]
"""

import sys
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import click
from rich.console import Console
from rich.table import Table

from roles.engine.errors import RefusedError
from roles.engine.inventory_file import read_inventory
from roles.engine.ssh.connecting import changed_key_advice
from roles.engine.ssh.prompts import ssh_folder
from session_cluster.verify.shown_key import HostKey, KeyStatus, read_host_key

# Wide enough for a fingerprint in one line, which is easier to compare.
TABLE_WIDTH = 160
COMPARE = (
    "Compare each new fingerprint with the host's own, on its console (ssh-keygen -lf "
    "/etc/ssh/ssh_host_ed25519_key.pub) or in your provider's control panel."
)


def _table(found: Sequence[HostKey]) -> Table:
    table = Table("HOST", "HOST KEY", "IN KNOWN_HOSTS")
    for host in found:
        key = f"{host.key.get_name()} {host.key.fingerprint}" if host.key else host.error
        table.add_row(host.name, key, host.status)
    return table


def add(found: Sequence[HostKey]) -> None:
    """Add each key to the first known_hosts file of its host."""
    for host in found:
        first = host.files[0]
        first.parent.mkdir(parents=True, exist_ok=True)
        known = first.read_bytes() if first.exists() else b""
        with first.open("a", encoding="utf-8") as file:
            # Editors may leave the last line open.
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
@click.option("--add", "adds_keys", is_flag=True, help="Add the new keys, which you have compared.")
def main(inventory: str, adds_keys: bool) -> None:
    """Show the host keys of the hosts in INVENTORY, and add new ones to known_hosts."""
    try:
        sys.exit(not compare(inventory, adds_keys))
    except RefusedError as error:
        sys.exit(f"{error}")


if __name__ == "__main__":
    main()
