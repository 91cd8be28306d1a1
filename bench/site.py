"""The benchmarks' labs, and the kit's commands as users run them."""

from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass, field
from itertools import pairwise
from pathlib import Path
from time import monotonic

from bench.measure import Measured, MeasurementError, listen, measure
from lab.commands import BIN, LAB_INVENTORY, has_changed, lab_environment
from lab.hosts import remove_hosts
from lab.inventory import lab_groups
from lab.lifecycle import bring_down, bring_up
from lab.topology import ALL, SUITES, Topology, read_topology
from roles.profile import Profile
from session_cluster.verify.target import Target, open_target


@dataclass(frozen=True)
class Kit:
    """The kit's commands on a lab."""

    topology: Topology
    # The folder of another version of the kit.
    folder: Path | None = None

    def deploy(self, *arguments: str) -> tuple[Measured, bool]:
        """Deploy; return the measurement and whether a host has changed."""
        measured = self.pyinfra("deploy.py", *arguments)
        return measured, has_changed(measured.output)

    def deploy_again(self) -> Measured:
        """Deploy again; raises MeasurementError if that changes something."""
        measured, changed = self.deploy()
        if changed:
            raise MeasurementError(f"A repeated deploy changed a host:\n{measured.output}")
        return measured

    def swap(self, profile: Profile, *arguments: str) -> Measured:
        """Deploy another session profile; raises MeasurementError if that changes nothing."""
        measured, changed = self.deploy("--data", f"session_profile={profile}", *arguments)
        if not changed:
            raise MeasurementError(f"The swap to {profile} changed nothing.")
        return measured

    def timed_lines(self, *arguments: str, script: str = "deploy.py") -> list[tuple[float, str]]:
        """Run a script, and return each line of its output with its time."""
        return listen(self._command("-v", script, *arguments), lab_environment(self.topology))

    def step_times(self, *arguments: str, script: str = "deploy.py") -> dict[str, float]:
        """Return the seconds from the command to the first "start", the "cutover" and the "end"."""
        began = monotonic()
        lines = self.timed_lines(*arguments, script=script)
        times = {"end": monotonic() - began}
        for (moment, line), (following, _) in pairwise(lines):
            name = line.strip().partition(":")[0]
            if name == "- Start":
                times.setdefault("start", moment - began)
            elif name == "- Cut over":
                times.setdefault("cutover", following - began)
        if "start" not in times and script == "deploy.py":
            raise MeasurementError("The deploy started no slot, so there is nothing to measure.")
        return times

    def roll_seconds(self, *arguments: str) -> float:
        """Deploy; return the seconds from the first start until all visitors have moved."""
        times = self.step_times(*arguments)
        return times["cutover"] - times["start"]

    def verify(self) -> Measured:
        """Run the verification."""
        inventory = str(_inventory(self.topology))
        command = [str(BIN / "pytest"), "-q", "tests/verify", "--inventory", inventory]
        return measure(command, lab_environment(self.topology))

    def pyinfra(self, *arguments: str) -> Measured:
        """Run pyinfra on the lab's inventory."""
        return measure(self._command(*arguments), lab_environment(self.topology))

    def _command(self, *arguments: str) -> list[str]:
        command = [str(BIN / "pyinfra"), "-y", str(_inventory(self.topology)), *arguments]
        if self.folder:
            return ["env", f"--chdir={self.folder}", f"PYTHONPATH={self.folder}", *command]
        return command


@dataclass(frozen=True)
class Site(Kit):
    """A lab with connections to its hosts."""

    target: Target = field(kw_only=True)


@contextmanager
def removed_afterwards(name: str) -> Iterator[None]:
    """Remove the lab before and after the block, even after an error."""
    topology = read_topology({"LAB_NAME": name})
    # A killed run may have left hosts, which would not be bare.
    bring_down(topology)
    try:
        yield
    finally:
        bring_down(topology)


@contextmanager
def bare_site(name: str) -> Iterator[Site]:
    """Return bare hosts in the lab's default topology, and remove them at the end."""
    topology = read_topology({"LAB_NAME": name})
    with removed_afterwards(name):
        _start(topology)
        with _target(topology) as target:
            yield Site(topology, target=target)


@contextmanager
def fresh_hosts(topology: Topology) -> Iterator[Site]:
    """Replace a lab's hosts with bare ones at the same addresses."""
    remove_hosts(topology.name)
    _start(topology)
    with _target(topology) as target:
        yield Site(topology, target=target)


@contextmanager
def bare_kit(name: str, counts: Mapping[str, int]) -> Iterator[Kit]:
    """Return bare hosts of these groups, and remove them at the end."""
    topology = Topology(name, SUITES[0], counts, bare=ALL)
    with removed_afterwards(name):
        _start(topology)
        yield Kit(topology)


def light_kit(name: str, counts: Mapping[str, int]) -> Kit:
    """Start the missing hosts of a lab with light app servers, and deploy."""
    topology = Topology(name, SUITES[0], counts, light=True, bare=ALL)
    _start(topology)
    kit = Kit(topology)
    # Without visitors, all servers can be updated at once.
    kit.deploy("--data", f"rolling_batch={counts['app']}")
    return kit


@contextmanager
def light_site(name: str, counts: Mapping[str, int]) -> Iterator[Site]:
    """Return a deployed site with light app servers, and remove it at the end."""
    with removed_afterwards(name):
        kit = light_kit(name, counts)
        with _target(kit.topology) as target:
            yield Site(kit.topology, target=target)


def _target(topology: Topology) -> AbstractContextManager[Target]:
    return open_target(str(_inventory(topology)), environment=lab_environment(topology))


def _inventory(topology: Topology) -> Path:
    # The file name selects the lab's group_data.
    return topology.state / LAB_INVENTORY.name


def _start(topology: Topology) -> None:
    """Start hosts and write a static inventory, because the lab's own one queries Docker first."""
    bring_up(topology)
    groups = lab_groups(topology).items()
    text = "".join(f"{group} = {hosts!r}\n" for group, hosts in groups)
    _inventory(topology).write_text(text, encoding="utf-8")
