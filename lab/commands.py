"""Run the kit's commands as a user would, and return their output."""

import json
import os
import re
import subprocess
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from lab.errors import LabError
from lab.topology import PROJECT, Topology

BIN = Path(sys.executable).parent
LAB_INVENTORY = Path("inventory/lab.py")


@dataclass(frozen=True)
class Outcome:
    """The exit code, output and duration of a command.

    For a completed deploy, `changed` maps each operation to the hosts that it changed.
    """

    exit_code: int
    output: str
    seconds: float
    changed: Mapping[str, Sequence[str]] = field(default_factory=dict)

    @property
    def changes(self) -> int:
        """Return the number of changes, counted per host."""
        return sum(map(len, self.changed.values()))


def lab_environment(topology: Topology) -> dict[str, str]:
    """Return the environment variables that select this lab."""
    counts = ",".join(f"{group}={count}" for group, count in topology.counts.items())
    chosen = {"LAB_NAME": topology.name, "SUITE": topology.suite, "TOPOLOGY": counts}
    chosen["NAT"] = "yes" if topology.cloud.nat else ""
    return {
        **os.environ,
        **chosen,
        "ADDRESSES": topology.family,
        "LIGHT": "yes" if topology.light else "",
    }


def run_process(
    command: Sequence[str], environment: Mapping[str, str]
) -> "subprocess.CompletedProcess[str]":
    """Run a command in the checkout, and wait for its end."""
    return subprocess.run(
        command,
        cwd=PROJECT,
        env=environment,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
    )


def _run(
    topology: Topology,
    command: Sequence[str],
    read_changes: Callable[[str], Mapping[str, Sequence[str]]] = lambda stdout: {},
) -> Outcome:
    started = time.monotonic()
    ended = run_process(command, lab_environment(topology))
    seconds = time.monotonic() - started
    output = ended.stdout + ended.stderr
    return Outcome(ended.returncode, output, seconds, read_changes(ended.stdout))


def deploy(
    topology: Topology,
    *data: str,
    inventory: Path = LAB_INVENTORY,
    flags: Sequence[str] = ("-y",),
    script: str = "deploy.py",
) -> Outcome:
    """Run a deploy; `data` are KEY=VALUE overrides."""
    overrides = [part for item in data for part in ("--data", item)]
    command = [str(BIN / "pyinfra"), "--json", *flags, str(inventory), script, *overrides]
    return _run(topology, command, _changed)


def status(topology: Topology, *flags: str, inventory: Path = LAB_INVENTORY) -> Outcome:
    return _run(topology, [str(BIN / "pyinfra"), *flags, str(inventory), "status.py"])


def backup(topology: Topology, *data: str) -> Outcome:
    """Create a backup; `data` are KEY=VALUE overrides."""
    overrides = [part for item in data for part in ("--data", item)]
    return _run(topology, [str(BIN / "pyinfra"), str(LAB_INVENTORY), "backup.py", *overrides])


def _changed(stdout: str) -> dict[str, list[str]]:
    if not stdout.strip():
        return {}
    results = json.loads(stdout)["results"] or {"operations": []}
    return {entry["name"]: entry["success"] for entry in results["operations"] if entry["success"]}


def has_changed(output: str) -> bool:
    """Return whether a run's summary line reports a change; raises LabError if it is missing."""
    end = re.search(r"^--> (?:Nothing was changed|(Changed) .+); it took ", output, re.M)
    if end is None:
        raise LabError(f"The run did not print its summary line:\n{output}")
    return bool(end[1])


def host_keys(topology: Topology, inventory: Path = LAB_INVENTORY) -> Outcome:
    """Show the hosts' SSH keys."""
    return _run(topology, [str(BIN / "session-cluster"), "host-keys", str(inventory)])


def verify(
    topology: Topology,
    *data: str,
    inventory: Path = LAB_INVENTORY,
    flags: Sequence[str] = (),
) -> Outcome:
    """Run the verification; `data` are KEY=VALUE overrides."""
    overrides = [f"--data={item}" for item in data]
    command = [str(BIN / "pytest"), "-q", "tests/verify", "--inventory", str(inventory)]
    return _run(topology, [*command, *overrides, *flags])


def report(topology: Topology, verification: Path) -> Outcome:
    """Write the site's report next to the results file of its verification."""
    options = ["--inventory", str(LAB_INVENTORY), "--verification", str(verification)]
    return _run(topology, [str(BIN / "python"), "-m", "evidence", "report", *options])
