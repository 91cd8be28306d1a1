"""Finds the files of this machine that settings name."""

from collections.abc import Callable, Mapping
from os.path import isfile, relpath
from pathlib import Path
from typing import Any

KNOWN_HOSTS = "ssh_known_hosts_file"
# Settings that are paths on this machine, or have such paths as values (error_pages).
FILES = frozenset(
    {
        *("app_jar", "backup", "backup_private_key", "backup_public_key", "error_pages"),
        *("redis_tls_certificate", "redis_tls_key", "tls_certificate", "tls_key"),
        *("ssh_config_file", "ssh_key", KNOWN_HOSTS),
    }
)


def with_files_of(folder: Path, data: Mapping[str, Any]) -> dict[str, Any]:
    """Return settings with the full paths of those files that are in an inventory's folder.

    Other relative paths stay as they are, and start in the current folder.
    """
    found = {name: _found(folder, data[name]) if name in FILES else data[name] for name in data}
    if KNOWN_HOSTS in found:
        # Messages show this path in commands.
        found[KNOWN_HOSTS] = _found(folder, data[KNOWN_HOSTS], relpath)
    return found


def _found(folder: Path, value: Any, path_of: Callable[[Path], Any] = str) -> Any:
    if isinstance(value, Mapping):
        return {key: _found(folder, inner) for key, inner in value.items()}
    is_there = isinstance(value, str) and value and isfile(folder / value)
    return path_of(folder / value) if is_there else value


def typed_files(folder: Path, data: Mapping[str, Any]) -> dict[str, Any]:
    """Do the same for settings from the command line, which prefers the current folder."""
    elsewhere = {
        name: value
        for name, value in data.items()
        if not isinstance(value, str) or not isfile(value)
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
