"""Finds and loads an inventory file, for code that doesn't run inside pyinfra.

A pyinfra subprocess loads the file, so the hosts get the same data as in a deploy.
"""

import json
import os
import re
import subprocess
import sys
from collections.abc import Mapping, Sequence
from os.path import expanduser, isfile
from pathlib import Path

from roles.engine.errors import RefusedError
from roles.engine.folders import BASE
from roles.engine.member import InventoryHost

# -P prevents Python files in the working directory from shadowing installed modules.
KIT_COMMAND = (sys.executable, "-P", "-m", "session_cluster")
# The prefixes with which pyinfra and click begin a message.
ERROR = re.compile(r"^(?:--> (?:pyinfra error: )?|Error: )", re.MULTILINE)


def find_inventory(typed: str) -> str:
    """Return the path of an inventory; raises RefusedError if there is no such file.

    A symlink is not resolved. pyinfra chooses the group_data/ files by the inventory's name and
    folder, so the link's target could get different settings than the link.
    """
    path = typed if "\0" in typed else expanduser(typed)
    if isfile(path):
        return path
    advice = "name one such as production.py, or write one with `session-cluster init`."
    if isfile(f"{path}.py"):
        advice = f"did you mean {typed}.py?"
    raise RefusedError(f"The inventory {typed} is not a file: {advice}")


def run_kit(
    arguments: Sequence[str], environment: Mapping[str, str] | None = None
) -> subprocess.CompletedProcess[str]:
    """Run `session-cluster` in a subprocess, because pyinfra can run only once per process."""
    return subprocess.run(
        [*KIT_COMMAND, *arguments],
        cwd=BASE,
        env={**(os.environ if environment is None else environment), "PYTHONIOENCODING": "utf-8"},
        capture_output=True,
        encoding="utf-8",
        errors="replace",
        check=False,
    )


def last_error(ended: subprocess.CompletedProcess[str]) -> str:
    """Return the last message that a `run_kit` subprocess printed to standard error."""
    message = ERROR.split(ended.stderr)[-1].strip()
    return message or f"session-cluster has ended with exit code {ended.returncode}, and no result."


def read_inventory(
    inventory: str, data: Sequence[str] = (), environment: Mapping[str, str] | None = None
) -> list[InventoryHost]:
    """Return an inventory's hosts with the overrides in `data` (KEY=VALUE), without connecting.

    If `environment` is given, the inventory sees these variables instead of `os.environ`. Raises
    RefusedError if the inventory can't be loaded.
    """
    path, overrides = (
        Path(find_inventory(inventory)).absolute(),
        (f"--data={item}" for item in data),
    )
    ended = run_kit(["pyinfra", str(path), "debug-inventory", "--json", *overrides], environment)
    if ended.returncode or not ended.stdout:
        raise RefusedError(last_error(ended))
    return [
        InventoryHost(entry["name"], tuple(entry["groups"]), entry["data"])
        for entry in json.loads(ended.stdout)
    ]
