"""Defines the paths on the hosts that all roles share. Each role adds its paths in a subclass.

Scripts get the paths as variables of the same name, so `$lock_file` is `paths.lock_file`.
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
    """The paths of the kit's bookkeeping on a host, such as the deploy lock and the audit log."""

    app_name: str

    # The folder that records the last successful deploy, so that the next deploy can detect
    # changes.
    state = AppPath("/var/lib/session-cluster/{app}")
    lock_file = AppPath("/var/lib/session-cluster/{app}/lock")
    # lock.sh holds a flock on this file while it reads or changes `lock_file`. Unlike `lock_file`,
    # this file remains after the deploy lock is released.
    lock_guard = AppPath("/var/lib/session-cluster/{app}/lock.guard")
    # A marker file that shows an unfinished rollout. A command creates the file when it switches
    # the server to another revision (a release plus its settings), and deletes the file at the end.
    # If the command is interrupted, the file remains for later commands to find.
    moved = AppPath("/var/lib/session-cluster/{app}/moved")
    audit_log = AppPath("/var/log/session-cluster/{app}.log")
    # The effect of each recent run on visitors, which is known only after its audit log entry.
    effects_file = AppPath("/var/lib/session-cluster/{app}/effects")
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
