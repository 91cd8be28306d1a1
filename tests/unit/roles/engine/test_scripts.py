"""Scripts on hosts that stop responding, and many scripts at once on one host."""

import json
import subprocess
import sys
from pathlib import Path
from typing import cast

import gevent
import pytest
from paramiko import ECDSAKey
from pyinfra.api.host import Host

from roles.engine import scripts as remote
from tests.unit.doubles.role import PROJECT
from tests.unit.doubles.ssh_server import LIMIT, LOOPBACK, Frozen, ssh_server

KEY = ECDSAKey.generate()
# Runs in its own process, because pyinfra's command line replaces threads with gevent.
RUN_SCRIPT = """
import json, sys
import pyinfra_cli
from pyinfra.api.config import Config
from pyinfra.api.inventory import Inventory
from pyinfra.api.state import State
from roles.engine.scripts import run_script

site = Inventory((["app1"], json.loads(sys.argv[1])))
State(site, Config())
host = site.get_host("app1")
host.connect(raise_exceptions=True)
print(run_script(host, "facts", {}, timeout=1).lines)
"""


@pytest.mark.thorough
def test_script_times_out_if_the_host_freezes_once_connected(tmp_path: Path) -> None:
    KEY.write_private_key_file(str(tmp_path / "id"))
    (tmp_path / "config").touch()
    ssh_options = {
        "ssh_hostname": LOOPBACK,
        "ssh_key": str(tmp_path / "id"),
        "ssh_config_file": str(tmp_path / "config"),
        "ssh_known_hosts_file": str(tmp_path / "none"),
        "ssh_strict_host_key_checking": "no",
    }
    frozen = Frozen()
    with ssh_server(KEY, lambda: frozen) as port:
        try:
            result = subprocess.run(
                [sys.executable, "-c", RUN_SCRIPT, json.dumps({**ssh_options, "ssh_port": port})],
                cwd=PROJECT,
                capture_output=True,
                text=True,
                timeout=LIMIT / 2,
            )
        finally:
            frozen.thawed.set()
    assert result.stdout == "['the connection to app1 was lost: no answer within 1 s']\n"


class CountingHost:
    """A host that counts its simultaneous commands."""

    name = "redis1"
    running = most = 0

    def run_shell_command(self, *given: object, **arguments: object) -> tuple[bool, list[object]]:
        self.running += 1
        self.most = max(self.most, self.running)
        gevent.sleep(0.001)
        self.running -= 1
        return True, []


def test_host_never_gets_more_sessions_than_sshd_allows(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(remote, "_connector_arguments", lambda host: {})
    host = CountingHost()
    jobs = [gevent.spawn(remote.run_script, cast(Host, host), "facts", {}) for _ in range(45)]
    assert all(job.get(timeout=LIMIT).succeeded for job in jobs)
    assert host.most == remote.MAX_SSH_SESSIONS
