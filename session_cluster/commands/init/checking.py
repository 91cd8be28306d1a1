"""Finds the addresses of a new site's hosts, checks the hosts, and prints the next step."""

import os
from collections import Counter
from collections.abc import Collection, Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from ipaddress import ip_address
from pathlib import Path
from shlex import quote

import click

from roles.agent.facts import facts_in
from roles.app.artifact import Artifact
from roles.engine.declared_script import Script
from roles.engine.errors import RefusedError
from roles.engine.facts import number, read_facts
from roles.engine.inventory_file import read_inventory
from roles.engine.scripts import script_text
from roles.engine.ssh.login import SshLogin
from roles.engine.ssh.prompts import ssh_folder
from roles.system.addresses import candidates
from roles.system.facts import SystemFacts
from session_cluster.commands.init.files import NewSite, write_files
from session_cluster.commands.init.other_sites import avoid_site_conflicts
from session_cluster.commands.init.readiness import deploy_error, host_errors
from session_cluster.shared.cluster.connections import CONNECTIONS_SCRIPT
from session_cluster.shared.cluster.settings import Settings
from session_cluster.verify.host_keys import compare
from session_cluster.verify.target import connect_all, write_logins

CHECKED = (
    "Checked: the settings, the JAR's libraries, and each host's SSH, sudo, Java, ports and space. "
    "Not tried: the app's start, its database and the journey."
)
ADDRESSES_SCRIPT = Script("roles/system/scripts/addresses.sh")


def conclude(inventory: Path, to_do: list[str]) -> bool:
    """Print the next command, and return whether the site can be deployed."""
    then = "Then deploy" if to_do else f"{CHECKED}\nDeploy"
    click.echo(f"\n{then}: session-cluster deploy {quote(str(inventory))}")
    return not to_do


def check_hosts(
    site: NewSite,
    settings: Settings,
    artifact: Artifact,
    inventory: Path,
    adds_keys: bool,
    is_app_ready: bool,
) -> list[str]:
    """Check the hosts over SSH, and return the problems that the user must fix.

    Also writes each host's address, as found on its network interfaces, to the inventory.
    """
    try:
        site, errors = _with_addresses(site, inventory, adds_keys), list[str]()
    except RefusedError as error:
        errors = [str(error)]
    try:
        # `site.more` is empty unless `init --adopt` is taking over a running site. An adopted site
        # must keep its name, port and session namespace.
        if not site.more:
            # Choose a name, ports and session namespace that no other site on the hosts uses.
            write_files(
                avoid_site_conflicts(site, inventory, settings, asks_hosts=not errors), inventory
            )
        errors = errors or list(host_errors(inventory, artifact))
    except RefusedError as error:
        return [str(error)]
    if is_app_ready and not errors and (refusal := deploy_error(inventory)):
        return [refusal]
    return errors


def _with_addresses(site: NewSite, inventory: Path, adds_keys: bool) -> NewSite:
    """Find the hosts' addresses and write the inventory; raises RefusedError if SSH fails."""
    if not compare(str(inventory), adds_keys, is_quiet_if_known=True):
        raise RefusedError(
            "Not all SSH keys are known yet. Compare them, and add them with: session-cluster "
            f"host-keys {quote(str(inventory))} --add"
        )
    addresses = {**find_addresses(inventory), **site.known_addresses}
    site = site.with_addresses(addresses)
    write_files(site, inventory)
    for name, address in addresses.items():
        roles = ", ".join(group for group, names in site.groups.items() if name in names)
        click.echo(f"{name} ({roles}) has the address {address}.")
    return site


@dataclass(frozen=True)
class LoginFacts(SystemFacts):
    """A host's addresses and SSH port.

    The SSH port is used to test whether the hosts can reach each other, because a firewall is least
    likely to block SSH.
    """

    ssh_port: int = number(22)


def choose_addresses(found: Mapping[str, SystemFacts], blocked: Collection[str]) -> dict[str, str]:
    """Choose each host's address, preferring one that is unique and that all hosts can reach.

    Among those, a private network or a VPN wins, because traffic between hosts isn't encrypted.
    """
    options = {name: candidates(facts) for name, facts in found.items()}
    owners = Counter(address for addresses in options.values() for address in addresses)

    def rank(address: str) -> tuple[bool, ...]:
        crosses_public_network = len(found) > 1 and ip_address(address).is_global
        return owners[address] > 1, address in blocked, crosses_public_network

    return {name: min(addresses, key=rank) for name, addresses in options.items() if addresses}


def find_addresses(inventory: Path) -> dict[str, str]:
    """Return the hosts' addresses by name; raises RefusedError if a login fails."""
    with ssh_folder() as folder:
        logins = write_logins(read_inventory(str(inventory)), Path(folder), os.environ)
        try:
            if errors := connect_all(logins):
                raise RefusedError("\n".join(errors))
            script = script_text(ADDRESSES_SCRIPT, {})
            found = {
                name: read_facts(LoginFacts, facts_in(login.output(script)))
                for name, login in logins.items()
            }
            return choose_addresses(found, _blocked(logins, found))
        finally:
            for login in logins.values():
                login.hang_up()


def _blocked(logins: Mapping[str, SshLogin], found: Mapping[str, LoginFacts]) -> set[str]:
    """Return the addresses that one of the hosts can't connect to."""
    endpoints = [
        f"{each}/{facts.ssh_port}" for facts in found.values() for each in candidates(facts)
    ]
    script = script_text(CONNECTIONS_SCRIPT, {"endpoints": " ".join(endpoints)})
    with ThreadPoolExecutor(len(logins)) as pool:
        outputs = pool.map(lambda login: facts_in(login.output(script)), logins.values())
        return {each.partition("/")[0] for output in outputs for each in output.get("blocked", ())}
