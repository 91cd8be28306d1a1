"""Loads pyinfra's command line without the work that a run doesn't need."""

import gc
import sys
from functools import cache
from importlib import import_module
from types import ModuleType
from typing import Any


class OnFirstUse(ModuleType):
    """Stands in for a module, and imports it when one of its names is used."""

    def __getattr__(self, name: str) -> Any:
        if name.startswith("__"):
            raise AttributeError(name)
        return getattr(import_module(self.__name__), name)


@cache
def load_pyinfra() -> None:
    """Import pyinfra. It patches Python's standard library, so only commands that need it do."""
    metadata: Any = import_module("importlib.metadata")
    entry_points = metadata.entry_points
    # gevent reads the plug-ins of all installed packages again for each module that it patches.
    installed = cache(entry_points)
    metadata.entry_points = lambda **chosen: installed().select(**chosen)
    # paramiko needs it only for `Match exec` in SSH's configuration.
    stand_in = OnFirstUse("invoke")
    sys.modules.setdefault("invoke", stand_in)
    # Imports leave hardly any garbage to search for.
    gc.disable()
    try:
        import_module("pyinfra_cli.main")
    finally:
        gc.freeze()
        gc.enable()
        metadata.entry_points = entry_points
        if sys.modules["invoke"] is stand_in:
            del sys.modules["invoke"]
