"""Run pyinfra as a user does; SSH servers on loopback replace the hosts."""

import subprocess
import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

from tests.unit.doubles.forked import run_forked
from tests.unit.doubles.role import PROJECT

PYINFRA = Path(sys.executable).parent / "pyinfra"
# Each group's hosts, with their inventory data.
Groups = Mapping[str, Mapping[str, Mapping[str, object]]]


def deploy(folder: Path, **data: object) -> subprocess.CompletedProcess[str]:
    """Deploy all groups to one host, 192.0.2.1, with this inventory data."""
    host = {"192.0.2.1": {**data, "address": "192.0.2.1"}}
    return run(folder, {"lb": host, "app": host, "redis": host}, "-y", "deploy.py")


def _arguments(folder: Path, groups: Groups, *words: str) -> list[str]:
    """Write the inventory, and put it between the flags and the scripts among `words`."""
    inventory = folder / "site.py"
    inventory.write_text(
        "".join(f"{group} = {list(hosts.items())!r}\n" for group, hosts in groups.items())
    )
    flags = [word for word in words if word.startswith("-")]
    return [*flags, str(inventory), *(word for word in words if word not in flags)]


@contextmanager
def started(folder: Path, groups: Groups, *words: str) -> Iterator[subprocess.Popen[str]]:
    """Start pyinfra without a terminal; `words` are its flags and scripts."""
    with subprocess.Popen(
        [PYINFRA, *_arguments(folder, groups, *words)],
        cwd=PROJECT,
        stdin=subprocess.DEVNULL,
        # Password prompts ignore standard input and use the terminal; a new session has none.
        start_new_session=True,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    ) as process:
        try:
            yield process
        finally:
            process.kill()


def run(folder: Path, groups: Groups, *words: str) -> subprocess.CompletedProcess[str]:
    """Run pyinfra until it exits."""
    return run_forked("pyinfra", *_arguments(folder, groups, *words))
