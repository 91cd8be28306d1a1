"""The benchmarks' labs, and the kit's commands as users run them."""

import shlex
import sys
from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from bench import slow_link
from bench.measure import Measured, MeasurementError, listen, measure
from lab.commands import BIN, LAB_INVENTORY, has_changed, lab_environment
from lab.hosts import remove_hosts
from lab.inventory import lab_groups
from lab.lifecycle import bring_down, bring_up
from lab.topology import ALL, DEFAULT_TOPOLOGY, SUITES, Topology, read_topology
from roles.profile import Profile
from session_cluster.verify.target import Target, open_target


@dataclass(frozen=True)
class Kit:
    """The kit's commands on a lab."""

    topology: Topology
    # The folder of another version of the kit.
    folder: Path | None = None
    # The delay of SSH. Requests to the site have none.
    round_trip_ms: int = 0

    @property
    def inventory(self) -> Path:
        # The file name selects the lab's group_data.
        return self.topology.state / f"round-trip-{self.round_trip_ms}" / LAB_INVENTORY.name

    def write_inventory(self) -> None:
        """Write a static inventory, because the lab's own one queries Docker first."""
        self.inventory.parent.mkdir(exist_ok=True)
        route = {}
        if self.round_trip_ms:
            config = self.inventory.with_name("ssh_config")
            relay = shlex.join([sys.executable, "-I", "-S", slow_link.__file__])
            config.write_text(f"ProxyCommand {relay} %h %p {self.round_trip_ms / 1000}\n")
            route["ssh_config_file"] = str(config)
        lines = [
            f"{group} = {[(name, data | route) for name, data in hosts]!r}\n"
            for group, hosts in lab_groups(self.topology).items()
        ]
        self.inventory.write_text("".join(lines), encoding="utf-8")

    def run(self, command: str, *arguments: str) -> Measured:
        """Run a command of `session-cluster` on the lab's inventory."""
        return measure(self._command(command, *arguments), lab_environment(self.topology))

    def deploy(self, *arguments: str) -> tuple[Measured, bool]:
        """Deploy; return the measurement and whether a host has changed."""
        measured = self.run("deploy", "-y", *arguments)
        return measured, has_changed(measured.output)

    def deploy_again(self, *arguments: str) -> Measured:
        """Deploy again; raises MeasurementError if that changes something."""
        measured, changed = self.deploy(*arguments)
        if changed:
            raise MeasurementError(f"A repeated deploy changed a host:\n{measured.output}")
        return measured

    def swap(self, profile: Profile, *arguments: str) -> Measured:
        """Deploy another session profile; raises MeasurementError if that changes nothing."""
        measured, changed = self.deploy("--data", f"session_profile={profile}", *arguments)
        if not changed:
            raise MeasurementError(f"The swap to {profile} changed nothing.")
        return measured

    def timed_lines(self, *arguments: str) -> list[tuple[float, str]]:
        """Deploy, and return each line of the output with its time."""
        command = self._command("deploy", "-y", "-v", *arguments)
        return listen(command, lab_environment(self.topology))

    def _command(self, name: str, *arguments: str) -> list[str]:
        return self.command_line("session-cluster", name, str(self.inventory), *arguments)

    def command_line(self, program: str, *arguments: str) -> list[str]:
        """Return the command line that runs a program with this version of the kit."""
        command = [str(BIN / program), *arguments]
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
def bare_site(name: str, hosts: str = DEFAULT_TOPOLOGY) -> Iterator[Site]:
    """Return bare hosts as in the lab's variable TOPOLOGY, and remove them at the end."""
    topology = read_topology({"LAB_NAME": name, "TOPOLOGY": hosts})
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


@contextmanager
def light_kit(name: str, counts: Mapping[str, int]) -> Iterator[Kit]:
    """Return hosts with their packages and light app servers, and remove them at the end."""
    topology = Topology(name, SUITES[0], counts, light=True)
    with removed_afterwards(name):
        _start(topology)
        yield Kit(topology)


def _target(topology: Topology) -> AbstractContextManager[Target]:
    return open_target(str(Kit(topology).inventory), environment=lab_environment(topology))


def _start(topology: Topology) -> None:
    bring_up(topology)
    Kit(topology).write_inventory()
