"""Access a running lab: run commands on its hosts, and find its addresses."""

from dataclasses import dataclass

from docker.models.containers import Container

from lab.engine import engine, execute
from lab.errors import LabError
from lab.network import host_addresses, public_address
from lab.topology import Topology
from roles.engine.member import url_address
from session_cluster.shared.cluster.paths import Paths


def print_app_port(paths: Paths) -> str:
    """Return a shell command that prints the port of an app server's current release."""
    return f"sed -n 's/^slot_port=//p' {paths.slots}/active/checked/record"


@dataclass(frozen=True)
class Lab:
    """The running hosts of a topology."""

    topology: Topology

    def container(self, name: str) -> Container:
        """Return the container of a host, such as app1."""
        return engine().containers.get(f"{self.topology.name}-{name}")

    def run(self, name: str, script: str, user: str = "root") -> str:
        """Run a shell script on a host and return its output; raises LabError if it fails."""
        ended = execute(f"{self.topology.name}-{name}", script, user)
        if ended.returncode:
            raise LabError(f"{name}: {script} exited with {ended.returncode}: {ended.stdout}")
        return ended.stdout

    def address(self, name: str) -> str:
        network = engine().networks.get(self.topology.name)
        return host_addresses(network, self._number(name))[self.topology.family]

    def visible_address(self, name: str) -> str:
        """Return the address at which this machine reaches a host."""
        if not self.topology.cloud.nat:
            return self.address(name)
        return public_address(engine().networks.get(self.topology.name), self._number(name))

    def _number(self, name: str) -> int:
        return next(host.number for host in self.topology.hosts if host.name == name)

    @property
    def url(self) -> str:
        """Return the site's URL at the first load balancer."""
        return f"http://{url_address(self.visible_address(self.topology.hosts[0].name))}"
