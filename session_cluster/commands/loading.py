"""Loads pyinfra's command line without the work that a run doesn't need."""

import gc
import sys
from functools import cache
from importlib import import_module
from typing import Any


@cache
def load_pyinfra() -> None:
    """Import pyinfra. It patches Python's standard library, so only commands that need it do."""
    metadata: Any = import_module("importlib.metadata")
    entry_points = metadata.entry_points
    # gevent reads the plug-ins of all installed packages again for each module that it patches.
    installed = cache(entry_points)
    metadata.entry_points = lambda **chosen: installed().select(**chosen)
    # paramiko imports it if it can, for one function that pyinfra then replaces by its own.
    modules: Any = sys.modules
    modules.setdefault("invoke", None)
    # Imports leave hardly any garbage to search for.
    gc.disable()
    try:
        import_module("pyinfra_cli.main")
    finally:
        gc.freeze()
        gc.enable()
        metadata.entry_points = entry_points
        if modules["invoke"] is None:
            del modules["invoke"]
