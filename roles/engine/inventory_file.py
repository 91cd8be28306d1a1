"""Reads an inventory file outside a deploy, the way pyinfra does."""

import json
import subprocess
import sys
from collections.abc import Mapping, Sequence
from pathlib import Path

from roles.engine.errors import RefusedError
from roles.engine.folders import BASE, KIT
from roles.engine.member import InventoryHost


def read_inventory(
    inventory: str, data: Sequence[str] = (), environment: Mapping[str, str] | None = None
) -> list[InventoryHost]:
    """Return an inventory's hosts with `data` (KEY=VALUE) applied; connects to none of them.

    `environment` replaces the environment of this process. Raises RefusedError with one sentence.
    """
    path = Path(inventory).expanduser()
    if not path.is_file():
        raise RefusedError(
            f"The inventory {inventory} is not a file: name one, such as production.py."
        )
    pyinfra = Path(sys.executable).with_name("pyinfra")
    config = f"--config={KIT / 'config.py'}"
    command = [str(pyinfra), config, str(path.resolve()), "debug-inventory", "--json"]
    overrides = [part for item in data for part in ("--data", item)]
    result = subprocess.run(
        [*command, *overrides],
        cwd=BASE,
        env=environment,
        capture_output=True,
        text=True,
        check=False,
    )
    if result.returncode:
        raise RefusedError(result.stderr.strip().splitlines()[-1].removeprefix("--> "))
    return [
        InventoryHost(entry["name"], tuple(entry["groups"]), entry["data"])
        for entry in json.loads(result.stdout)
    ]
