"""Selects the hosts to run on.

A host is selected if it matches --limit, and the `without` setting doesn't name it.
"""

from collections.abc import Sequence
from fnmatch import fnmatch

from pyinfra import logger
from pyinfra.api import Inventory
from pyinfra.api.state import State

from roles.engine.errors import RefusedError
from roles.engine.pyinfra_internals import limit_hosts
from session_cluster.shared.startup.inputs import validate_cluster


def selection_error(inventory: Inventory, limit: Sequence[str], needs_all: bool) -> str | None:
    """Return an error message if the host selection is invalid; otherwise None.

    Each --limit pattern must match a host or a group. If the command needs all hosts (`needs_all`),
    no host may be left out.
    """
    names = [host.name for host in inventory]
    if not names:
        return "The inventory has no hosts: name an inventory file, or a host that SSH can find."
    for pattern in limit:
        if pattern not in inventory.groups and not any(fnmatch(name, pattern) for name in names):
            return (
                f"--limit {pattern} matches no host and no group: the hosts are "
                f"{', '.join(names)}. For several, repeat --limit."
            )
    others = [host.name for host in inventory if not inventory.state.is_host_in_limit(host)]
    if others and needs_all:
        return (
            f"--limit or --exclude leaves out {', '.join(others)}, but this command reads all "
            f"hosts: for those that are down, use --data without={','.join(others)}."
        )
    return None


def left_out(inventory: Inventory) -> list[str]:
    """Return the hosts that the `without` setting names."""
    names = {name for host in inventory for name in str(host.data.get("without") or "").split(",")}
    return [host.name for host in inventory if host.name in names]


def exclude_hosts(state: State) -> None:
    """Exclude the hosts in the `without` setting from connections and steps."""
    if names := left_out(state.inventory):
        chosen = filter(state.is_host_in_limit, state.inventory)
        limit_hosts(state, [host for host in chosen if host.name not in names])


def select_hosts(state: State, limit: Sequence[str], needs_all: bool) -> None:
    """Validate --limit and apply `without`.

    Raises RefusedError if no host remains, because pyinfra would do nothing and exit with 0.
    """
    if error := selection_error(state.inventory, limit, needs_all):
        raise RefusedError(error)
    exclude_hosts(state)
    if not any(map(state.is_host_in_limit, state.inventory)):
        raise RefusedError("No host is left to run on: check --limit, --exclude and `without`.")


def warn_before_shell_command(state: State) -> None:
    """Warn of skipped hosts and invalid settings before an ad hoc shell command runs on the hosts.

    Invalid settings cause only a warning, because the user may need the shell command for a repair.
    """
    if names := left_out(state.inventory):
        logger.warning(f"Left out: {', '.join(names)} (without).")
    try:
        validate_cluster(state.inventory)
    except RefusedError as error:
        logger.warning(f"A deploy would be refused: {error}")
