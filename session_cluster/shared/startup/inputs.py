"""Replaces pyinfra's readers for inventories, group_data and --data.

pyinfra's readers print a traceback for a file with an unexpected encoding, ignore unknown files and
settings, and convert numeric strings to numbers. They also wouldn't find the kit's defaults outside
the current folder.
"""

import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from os.path import isfile
from pathlib import Path
from typing import Any

import click
from pyinfra import logger
from pyinfra.api import Inventory
from pyinfra.context import ctx_inventory, state

from roles.app.artifact import read_artifact
from roles.engine.errors import RefusedError
from roles.engine.folders import KIT
from roles.engine.pyinfra_data import SSH_FILES, SSH_NAMES, SSH_PASSWORDS
from roles.engine.pyinfra_internals import (
    add_missing_data,
    after_reading_inventory,
    replace_readers,
    replace_ssh,
)
from roles.engine.short_messages import short_refusals
from roles.engine.ssh.connecting import connect, refuse_other_connectors
from roles.engine.ssh.route import ssh_alias
from roles.engine.value_limits import TOO_DEEP
from session_cluster.shared.cluster.own_data import is_own_data
from session_cluster.shared.cluster.secrets import remember_inventory, remember_unvalidated
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.run.hosts import cluster_of, inventory_hosts
from session_cluster.shared.startup.invocation import deploys_a_jar, needs_ssh, refuse_unread_data
from session_cluster.shared.startup.local_files import (
    KNOWN_HOSTS,
    prepared,
    resolve_command_line_paths,
    resolve_file_paths,
    resolve_group_file_paths,
)
from session_cluster.shared.startup.operator_files import (
    ROLES,
    groups_of,
    misnamed_file,
    run_file,
    settings_of,
    stray_settings,
)

# The settings that the user has put into an inventory file instead of group_data/, as {name: (file,
# value)}. They have no effect in an inventory, so `validate_cluster` reports them.
_stray: dict[str, tuple[str, Any]] = {}
DEFAULTS = KIT / "group_data"

# The settings whose --data value must not be parsed as a number. For example, the password 0042
# would become 42. JSON values such as null and lists are still parsed.
NAMES = {"spring_profiles", "without", *SSH_FILES, *SSH_NAMES, *SSH_PASSWORDS}
# The settings whose --data value is always a string, even if it looks like a number or a list.
TEXTS = {name for name, field in Settings.model_fields.items() if field.annotation is str} - NAMES


def _folder() -> Path:
    """Return the inventory's folder, in which relative paths from settings are looked up."""
    return Path(click.get_current_context().params["inventory"]).absolute().parent


def _groups(inventory: str) -> dict[str, Any]:
    names = run_file(Path(inventory))
    stray = prepared(stray_settings(names))
    _stray.update((name, (inventory, value)) for name, value in stray.items())
    groups = groups_of(Path(inventory), names)
    for group in groups.values():
        if isinstance(group, tuple) and group and isinstance(group[-1], dict):
            remember_unvalidated(group[-1])
    return {name: resolve_group_file_paths(_folder(), group) for name, group in groups.items()}


def validate_cluster(inventory: Inventory) -> None:
    """Refuse an inventory that can't be deployed, or has settings without effect."""
    if needs_ssh():
        refuse_other_connectors(inventory)
    settings = cluster_of(inventory).settings
    refuse_unread_data()
    for name, (file, value) in _stray.items():
        if getattr(settings, name) != value:
            raise RefusedError(
                f"{file} has {name}, but settings only have an effect in group_data/: move it "
                f"to group_data/{Path(file).stem}.py."
            )
    if deploys_a_jar():
        # Read the JAR now, so that an invalid JAR is refused before connecting to the hosts.
        read_artifact(settings.jar)
        if own := sorted(
            {key for host in inventory for key in filter(is_own_data, host.data.dict())}
        ):
            logger.info(f"--> Your own data, which the kit doesn't read: {', '.join(own)}")


def _group_data(folder: str) -> dict[str, dict[str, Any]]:
    """Return the user's settings for each group.

    In a checkout of the kit, `folder` also holds the kit's defaults (all.py, app.py and so on).
    Those files are skipped, because `_add_defaults` loads them later.
    """
    has_defaults = Path(folder).resolve() == DEFAULTS.resolve()
    data = {
        group: resolve_file_paths(_folder(), settings)
        for group, settings in _settings_in(Path(folder))
        if not (has_defaults and group in ROLES)
    }
    # With --debug, pyinfra logs each group's data before the inventory is complete.
    for settings in data.values():
        remember_unvalidated(settings)
    return data


def _add_defaults(inventory: Inventory) -> None:
    """Give each host the kit's default for every setting that the user hasn't set.

    The defaults can't be loaded as ordinary group data, because pyinfra ranks a group's file above
    all.py. A default in the kit's app.py would then override a value in the user's all.py.
    """
    defaults = _read_defaults(["all", *inventory.groups])
    for host in inventory:
        own = dict(defaults["all"])
        for group in host.groups:
            own |= defaults.get(group, {})
        add_missing_data(host, own)


def _read_defaults(groups: Sequence[str]) -> dict[str, dict[str, Any]]:
    files = (DEFAULTS / f"{group}.py" for group in groups)
    defaults = {file.stem: settings_of(run_file(file)) for file in files if file.is_file()}
    _warn_of_repeated_defaults(defaults)
    if not Path(state.cwd or "").samefile(KIT) and not isfile(defaults["all"][KNOWN_HOSTS]):
        # The default path, inventory/known_hosts, suits a checkout of the kit. This project is not
        # a checkout and lacks that file, so use the path known_hosts instead.
        defaults["all"][KNOWN_HOSTS] = "known_hosts"
    return {group: resolve_file_paths(_folder(), settings) for group, settings in defaults.items()}


def _warn_of_repeated_defaults(defaults: Mapping[str, Mapping[str, Any]]) -> None:
    """Warn if a value in the kit's group_data/all.py is overridden by a file such as app.py.

    For example, a user with a checkout of the kit adds app_port to all.py. That line has no effect,
    because the kit's default in app.py takes precedence.
    """
    for group in ROLES:
        for name, value in defaults.get(group, {}).items():
            if defaults["all"].get(name, value) != value:
                logger.warning(
                    f"{name} in {DEFAULTS}/all.py has no effect, because {group}.py sets it too: "
                    "remove one of the two lines."
                )


def _settings_in(path: Path) -> Iterator[tuple[str, dict[str, Any]]]:
    if path.is_file():
        yield path.stem, settings_of(run_file(path))
        return
    if error := misnamed_file(path, set(ctx_inventory.get().groups)):
        raise RefusedError(error)
    # Skip hidden files: macOS adds files such as ._production.py to archives and shared disks.
    for file in sorted(path.glob("[!.]*.py")):
        yield file.stem, settings_of(run_file(file))


def _command_line_data(typed: Sequence[str], login: Mapping[str, Any]) -> dict[str, Any]:
    """Parse --data and resolve its file paths. Options such as --ssh-user take precedence."""
    return resolve_command_line_paths(_folder(), {**parse_data_options(typed), **login})


def replace_pyinfra_readers() -> None:
    replace_readers(_groups, _group_data, _command_line_data)
    replace_ssh(connect, ssh_alias)
    after_reading_inventory(_add_defaults)
    after_reading_inventory(lambda inventory: remember_inventory(inventory_hosts(inventory)))


@short_refusals()
def parse_data_options(items: Iterable[str]) -> dict[str, Any]:
    """Parse --data items such as app_port=8081; raises RefusedError."""
    texts = dict(item.split("=", 1) for item in items)
    return {name: _value(name, text) for name, text in texts.items()}


def _value(name: str, text: str) -> Any:
    try:
        value = _parsed(text)
    except RecursionError:
        raise RefusedError(f"{name} {TOO_DEEP}: correct its value.") from None
    is_text = name in TEXTS and not isinstance(value, str)
    return text if is_text or (name in NAMES and type(value) in (int, float)) else value


def _parsed(text: str) -> Any:
    if text.lower() in ("true", "false"):
        return text.lower() == "true"
    for parse in (int, json.loads):
        with suppress(ValueError):
            return parse(text)
    return text
