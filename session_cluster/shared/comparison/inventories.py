"""Decides whether a deployed site belongs to a different inventory.

An inventory that was only edited, renamed or cloned still owns its site.
.github/details/hosts.md has the rules.
"""

from contextlib import suppress
from dataclasses import dataclass
from os.path import abspath, exists, isfile
from pathlib import Path

from session_cluster.shared.cluster.cluster import GROUPS
from session_cluster.shared.comparison.front import ANY_NAME, Front


@dataclass(frozen=True)
class Deployed:
    """A deployed site, with the `name` and `path` of the inventory that deployed it.

    `name` is the inventory's path in its Git repository, and `path` is the full path. Both are
    empty if a previous kit version deployed the site without recording the inventory. `front` has
    the site's host names and ports, or is None if the host's nginx lacks the site.
    """

    name: str
    path: str
    front: Front | None


def _project_of(inventory: Path) -> Path:
    folders = Path(abspath(inventory)).parents
    return next((each for each in folders if exists(each / ".git")), folders[0])


def name_of(inventory: Path) -> str:
    """Return an inventory's path in its repository, which is the same in each clone."""
    return str(Path(abspath(inventory)).relative_to(_project_of(inventory)))


def inventories_beside(inventory: Path) -> list[Path]:
    """Return the other inventories in the same folder that have their own file in group_data/."""
    settings = sorted((inventory.parent / "group_data").glob("*.py"))
    files = (inventory.parent / each.name for each in settings if each.stem not in ("all", *GROUPS))
    return [each for each in files if _is_another_file(each, inventory)]


def _is_another_file(path: Path, inventory: Path) -> bool:
    """Return whether `path` is an existing file other than `inventory`.

    A link to `inventory` under a different name counts as another file, because the file name
    selects the settings in group_data/.
    """
    with suppress(OSError):
        return isfile(path) and not (path.name == inventory.name and path.samefile(inventory))
    return False


def is_another_site(
    deployed: Deployed, inventory: Path, desired: Front, has_other_configuration: bool
) -> bool:
    running = deployed.front or desired
    loses_all_names = not running.shares_a_name(desired)
    if not deployed.name:
        # The site has no record of its inventory, so compare the host names. A deploy that would
        # replace all of the names probably comes from another inventory.
        # The exception is a site that has no host name yet. If the folder has only one inventory,
        # assume that the operator is giving the site its first name.
        gets_first_name = ANY_NAME in running.names and not inventories_beside(inventory)
        return loses_all_names and not gets_first_name
    if deployed.name == name_of(inventory):
        # The site was deployed from an inventory of the same name. If `inventory` is that very
        # file, it owns the site. If `inventory` is in another checkout, it owns the site only if it
        # keeps at least one of the site's host names.
        return loses_all_names and _is_another_file(Path(deployed.path), inventory)
    if _is_another_file(_project_of(inventory) / deployed.name, inventory):
        # The inventory that deployed the site still exists in this repository. For example,
        # staging.py may be about to overwrite the site of production.py. So be strict: any of the
        # following changes means that the site belongs to the other inventory.
        loses_https = running.has_https and not desired.has_https
        loses_address = not (running.names <= desired.names and running.ports <= desired.ports)
        return loses_address or loses_https or has_other_configuration
    return loses_all_names
