"""Normalizes inventory data before pyinfra gets it, and resolves the local file paths in it."""

from collections.abc import Callable, Mapping
from contextlib import suppress
from functools import partial
from os.path import exists, relpath
from pathlib import Path
from typing import Any

from roles.app.built_jars import matching_jars
from roles.engine.errors import RefusedError
from roles.engine.local_paths import local_path
from roles.engine.short_messages import short_refusals
from roles.engine.spelling import comma_separated
from session_cluster.shared.cluster.host_data import FILES, PATHS, data_error

KNOWN_HOSTS = "ssh_known_hosts_file"


@short_refusals()
def prepared(data: Mapping[str, Any]) -> dict[str, Any]:
    """Convert the paths and the `without` setting (hosts to skip) in `data` to strings.

    The conversion can't wait until the settings are validated, because pyinfra and the code that
    selects the hosts read these values earlier. Raises RefusedError for invalid data.
    """
    if error := data_error(data):
        raise RefusedError(error)
    found = {name: _each(_expanded, data[name]) if name in PATHS else data[name] for name in data}
    if "without" in found:
        found["without"] = comma_separated(found["without"])
    return found


def _each(change: Callable[[Any], Any], value: Any) -> Any:
    if isinstance(value, Mapping):
        return {key: change(inner) for key, inner in value.items()}
    return change(value)


def _expanded(value: Any) -> Any:
    # Keep an invalid path unchanged. The validation of the settings reports it later.
    with suppress(ValueError):
        return local_path(value)
    return value


def resolve_file_paths(folder: Path, data: Mapping[str, Any]) -> dict[str, Any]:
    """Normalize the data, and resolve its file paths against the inventory's `folder`.

    If a relative path doesn't exist in `folder`, the path is left unchanged. It then refers to the
    current working directory.
    """
    found = prepared(data)
    for name in FILES & found.keys():
        # Use a relative path for known_hosts, because the path appears in commands that the kit
        # suggests to the operator.
        path_of = relpath if name == KNOWN_HOSTS else str
        found[name] = _each(partial(_found, folder, path_of), found[name])
    return found


def _found(folder: Path, path_of: Callable[[Path], Any], value: Any) -> Any:
    is_there = isinstance(value, str) and value and _exists(folder / value)
    return path_of(folder / value) if is_there else value


def _exists(path: Path) -> bool:
    return exists(path) or ("*" in path.name and exists(path.parent) and bool(matching_jars(path)))


def resolve_command_line_paths(folder: Path, data: Mapping[str, Any]) -> dict[str, Any]:
    """Resolve the file paths that were given on the command line.

    A file is looked up in the current working directory first, and then in the inventory's
    `folder`.
    """
    data = prepared(data)
    elsewhere = {
        name: value
        for name, value in data.items()
        if not isinstance(value, str) or not _exists(Path(value))
    }
    return {**data, **resolve_file_paths(folder, elsewhere)}


def resolve_group_file_paths(folder: Path, group: Any) -> Any:
    """Apply resolve_file_paths to the data of a group in an inventory, and of its hosts."""
    if isinstance(group, tuple):
        hosts, data = group
        return resolve_group_file_paths(folder, hosts), resolve_file_paths(folder, data)
    return [
        host if isinstance(host, str) else (host[0], resolve_file_paths(folder, host[1]))
        for host in group
    ]
