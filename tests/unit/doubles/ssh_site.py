"""A site whose hosts are SSH servers on loopback, or closed ports."""

import subprocess
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path

from paramiko import ECDSAKey

from session_cluster.commands.check.processes import unused_port
from tests.unit.doubles.loopback_deploy import Groups, run
from tests.unit.doubles.ssh_server import LOOPBACK, Shell, ssh_server

KEY = ECDSAKey.generate()
HOSTS = {"lb1": "lb", "app1": "app", "app2": "app", "redis1": "redis"}


class Site:
    """A cluster in which only some hosts respond, each on its own loopback port."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        for name, text in {"config": "", "known_hosts": ""}.items():
            (folder / name).write_text(text)
        KEY.write_private_key_file(str(folder / "id"))
        self.closed_port = unused_port()
        self.host_data: dict[str, object] = {}

    @contextmanager
    def groups(self, **shells: Callable[[], Shell]) -> Iterator[Groups]:
        """Start SSH servers for the hosts with a shell; the others refuse connections."""
        with ExitStack() as stack:
            ports = {
                name: stack.enter_context(ssh_server(KEY, shell)) for name, shell in shells.items()
            }
            groups: dict[str, dict[str, dict[str, object]]] = {"lb": {}, "app": {}, "redis": {}}
            for number, (name, group) in enumerate(HOSTS.items(), 1):
                port = ports.get(name, self.closed_port)
                groups[group][name] = {"address": f"192.0.2.{number}", "ssh_port": port}
                groups[group][name] |= self.ssh_options | self.host_data
            yield groups

    def run(
        self, *arguments: str, **shells: Callable[[], Shell]
    ) -> subprocess.CompletedProcess[str]:
        """Run pyinfra and return its result."""
        with self.groups(**shells) as groups:
            result = run(self.folder, groups, *arguments)
        assert "Traceback" not in result.stdout + result.stderr
        return result

    @property
    def ssh_options(self) -> dict[str, object]:
        return {
            "ssh_hostname": LOOPBACK,
            "ssh_key": str(self.folder / "id"),
            "ssh_config_file": str(self.folder / "config"),
            "ssh_known_hosts_file": str(self.folder / "known_hosts"),
            "ssh_strict_host_key_checking": "no",
        }

    @property
    def advice(self) -> str:
        return f"does not answer at {LOOPBACK}, port {self.closed_port}: check that it runs"
