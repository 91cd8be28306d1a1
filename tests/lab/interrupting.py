"""Start deploys that tests can watch, pause or kill at a certain step."""

import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from time import monotonic

from lab.commands import BIN, LAB_INVENTORY, lab_environment
from lab.topology import PROJECT
from session_cluster.rollout.progress import STEP
from tests.lab.agreement import note_run
from tests.lab.rig import Rig

STARTING = "--> Starting operation: "
SECONDS = 300


@dataclass
class Interrupted:
    """A running deploy."""

    process: "subprocess.Popen[str]"
    began: float = field(default_factory=monotonic)
    printed: list[str] = field(default_factory=list)

    def lines(self) -> Iterator[str]:
        """Yield each line of its messages as soon as it is printed."""
        assert self.process.stderr is not None
        for line in self.process.stderr:
            self.printed.append(line)
            yield line

    def operations(self) -> Iterator[str]:
        """Yield the name of each operation and each step of the rollout as soon as it starts."""
        for line in self.lines():
            if line.startswith(STARTING):
                yield line.removeprefix(STARTING).strip()
            elif line.lstrip().startswith(STEP):
                yield line.strip().removeprefix(STEP)

    def send(self, number: int) -> None:
        """Send a signal and wait until the deploy has ended."""
        self.process.send_signal(number)
        self.process.communicate(timeout=SECONDS)

    def finish(self) -> int:
        """Wait until the deploy has ended, and return its exit code."""
        _, rest = self.process.communicate(timeout=SECONDS)
        note_run("".join([*self.printed, rest or ""]), self.process.returncode, self.began)
        return self.process.returncode


@contextmanager
def deploying(
    cluster: Rig, *data: str, script: str = "deploy.py", inventory: Path = LAB_INVENTORY
) -> Iterator[Interrupted]:
    """Start a deploy, and kill it at the end if it is still running."""
    overrides = [part for item in data for part in ("--data", item)]
    command = [str(BIN / "pyinfra"), "-y", "-v", str(inventory), script, *overrides]
    environment = lab_environment(cluster.topology)
    with subprocess.Popen(
        command,
        cwd=PROJECT,
        env=environment,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.DEVNULL,
        stderr=subprocess.PIPE,
        text=True,
    ) as process:
        try:
            yield Interrupted(process)
        finally:
            if process.poll() is None:
                process.kill()


@contextmanager
def started_deploy(cluster: Rig, *data: str, until: str) -> Iterator[Interrupted]:
    """Start a deploy and wait for the operation whose name starts with `until`."""
    with deploying(cluster, *data) as deploy:
        for name in deploy.operations():
            if name.startswith(until):
                break
        else:
            raise AssertionError(f"the deploy ended before {until}")
        yield deploy


def killed_at(cluster: Rig, step: int | str, *data: str) -> str | None:
    """Kill a deploy at the start of a step; return the step's name, or None if it ended before."""
    with deploying(cluster, *data) as deploy:
        for number, name in enumerate(deploy.operations(), start=1):
            if number == step or name.startswith(str(step)):
                deploy.send(signal.SIGKILL)
                return name
        assert deploy.finish() == 0
    return None


def converge(cluster: Rig, *data: str) -> None:
    """Deploy, and check that another deploy changes nothing."""
    first = cluster.deploy_well(*data)
    again = cluster.deploy_well(*data)
    assert again.changed == {}, f"{again.changed} after:\n{first.output[-3000:]}"
