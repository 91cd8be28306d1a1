"""Checks the hosts of a site whose files are written, and says what is left to do."""

from pathlib import Path
from shlex import quote

import click

from roles.app.artifact import Artifact
from roles.engine.errors import RefusedError
from session_cluster.commands.init.addresses import find_addresses
from session_cluster.commands.init.files import NewSite, write_files
from session_cluster.commands.init.other_sites import apart_from_others
from session_cluster.commands.init.readiness import deploy_error, host_errors
from session_cluster.shared.cluster.settings import Settings
from session_cluster.verify.host_keys import compare

CHECKED = (
    "Checked: the settings, the JAR's libraries, and each host's SSH, sudo, Java, ports and space. "
    "Not tried: the app's start, its database and the journey."
)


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
    """Log in, write the hosts' own addresses to the inventory, and return what must be fixed."""
    try:
        site, errors = _with_addresses(site, inventory, adds_keys), list[str]()
    except RefusedError as error:
        errors = [str(error)]
    try:
        # An adoption has chosen its own name and port, and must keep its namespace.
        if not site.more:
            write_files(
                apart_from_others(site, inventory, settings, asks_hosts=not errors), inventory
            )
        errors = errors or list(host_errors(inventory, artifact))
    except RefusedError as error:
        return [str(error)]
    if is_app_ready and not errors and (refusal := deploy_error(inventory)):
        return [refusal]
    return errors


def _with_addresses(site: NewSite, inventory: Path, adds_keys: bool) -> NewSite:
    """Find the hosts' own addresses, and write them; raises RefusedError without a login."""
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
