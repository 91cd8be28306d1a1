"""Prepares the data that pyinfra gets, and finds the files of this machine that it names."""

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
    """Return data with its paths and `without` as plain text; raises RefusedError.

    pyinfra and the choice of hosts use these before the settings are validated.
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
    # The validation reports an invalid path.
    with suppress(ValueError):
        return local_path(value)
    return value


def with_files_of(folder: Path, data: Mapping[str, Any]) -> dict[str, Any]:
    """Return prepared data with the full paths of those files that are in an inventory's folder.

    Other relative paths stay as they are, and start in the current folder.
    """
    found = prepared(data)
    for name in FILES & found.keys():
        # Messages show the path of known_hosts in commands.
        path_of = relpath if name == KNOWN_HOSTS else str
        found[name] = _each(partial(_found, folder, path_of), found[name])
    return found


def _found(folder: Path, path_of: Callable[[Path], Any], value: Any) -> Any:
    is_there = isinstance(value, str) and value and _exists(folder / value)
    return path_of(folder / value) if is_there else value


def _exists(path: Path) -> bool:
    return exists(path) or ("*" in path.name and exists(path.parent) and bool(matching_jars(path)))


def typed_files(folder: Path, data: Mapping[str, Any]) -> dict[str, Any]:
    """Do the same for settings from the command line, which prefers the current folder."""
    data = prepared(data)
    elsewhere = {
        name: value
        for name, value in data.items()
        if not isinstance(value, str) or not _exists(Path(value))
    }
    return {**data, **with_files_of(folder, elsewhere)}


def group_with_files_of(folder: Path, group: Any) -> Any:
    """Apply with_files_of to the data of a group in an inventory, and of its hosts."""
    if isinstance(group, tuple):
        hosts, data = group
        return group_with_files_of(folder, hosts), with_files_of(folder, data)
    return [
        host if isinstance(host, str) else (host[0], with_files_of(folder, host[1]))
        for host in group
    ]
