"""Paths on the hosts. Each role has its own.

Scripts use the same names: `$lock_file` is `paths.lock_file`.
"""

from dataclasses import dataclass
from functools import cache
from typing import Any


class AppPath:
    """A path that contains the app's name, written as {app}."""

    def __init__(self, pattern: str) -> None:
        self.pattern = pattern

    def __get__(self, paths: Any, owner: type) -> str:
        return self.pattern if paths is None else self.pattern.format(app=paths.app_name)


@dataclass(frozen=True)
class EnginePaths:
    """The files that a run itself keeps on a host."""

    app_name: str

    # The result of the last successful deploy, for comparison.
    state = AppPath("/var/lib/session-cluster/{app}")
    lock_file = AppPath("/var/lib/session-cluster/{app}/lock")
    # lock.sh creates it for the first lock, and it stays.
    lock_guard = AppPath("/var/lib/session-cluster/{app}/lock.guard")
    # Marks a server that an unfinished run has switched to another revision.
    moved = AppPath("/var/lib/session-cluster/{app}/moved")
    audit_log = AppPath("/var/log/session-cluster/{app}.log")
    # The logrotate file of the audit log.
    rotation_file = AppPath("/etc/logrotate.d/session-cluster-{app}")

    @property
    def variables(self) -> dict[str, str]:
        """All paths by name, for scripts."""
        return dict(_variables(self))


@cache
def _variables(paths: EnginePaths) -> dict[str, str]:
    names = (name for name in dir(type(paths)) if not name.startswith("_"))
    found = {name: getattr(paths, name) for name in names if name != "variables"}
    texts = {name: path for name, path in found.items() if isinstance(path, str)}
    return {**texts, "app_name": paths.app_name}
