"""Scripts on hosts that stop responding, and many scripts at once on one host."""

import json
import subprocess
import sys
from pathlib import Path
from typing import cast
from unittest.mock import Mock

import gevent
import pytest
from paramiko import ECDSAKey
from pyinfra.api.host import Host

from roles.engine import scripts as remote
from roles.engine.declared_script import Script
from roles.engine.ssh.session_limit import respect_session_limit
from tests.unit.doubles.role import PROJECT
from tests.unit.doubles.ssh_server import LIMIT, LOOPBACK, Frozen, ssh_server

KEY = ECDSAKey.generate()
ANY_SCRIPT = Script("roles/system/scripts/addresses.sh")
# Runs in its own process, because pyinfra's command line replaces threads with gevent.
RUN_SCRIPT = """
import json, sys
import pyinfra_cli
from pyinfra.api.config import Config
from pyinfra.api.inventory import Inventory
from pyinfra.api.state import State
from roles.engine.scripts import run_script
from roles.engine.steps.held_locks import LOCK_HOLDER_SCRIPT

site = Inventory((["app1"], json.loads(sys.argv[1])))
State(site, Config())
host = site.get_host("app1")
host.connect(raise_exceptions=True)
print(run_script(host, LOCK_HOLDER_SCRIPT, {}, timeout=1).lines)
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

    name, connector = "redis1", None
    running = most = 0

    def __init__(self):
        self.connector_data = {}

    def run_shell_command(self, *given: object, **arguments: object) -> tuple[bool, list[object]]:
        self.running += 1
        self.most = max(self.most, self.running)
        gevent.sleep(0.001)
        self.running -= 1
        return True, []


@pytest.mark.parametrize(("max_sessions", "scripts"), [(None, 5), (10, 5), (8, 5), (4, 3), (1, 1)])
def test_host_never_gets_more_sessions_than_sshd_allows(monkeypatch, max_sessions, scripts):
    monkeypatch.setattr(remote, "_connector_arguments", lambda host: {})
    host = CountingHost()
    respect_session_limit(host, max_sessions)
    jobs = [gevent.spawn(remote.run_script, cast(Host, host), ANY_SCRIPT, {}) for _ in range(45)]
    assert all(job.get(timeout=LIMIT).succeeded for job in jobs)
    assert host.most == scripts


class LocalHost:
    """Runs scripts in this machine's shell, where `df` reports `free_kb` on /var."""

    name, connector = "app1", None

    def __init__(self, free_kb):
        self.connector_data = {}
        self.df = f"df() {{ echo header; echo {free_kb} 900 900 /var; echo 9999 0 0 /tmp; }}\n"

    def run_shell_command(self, *given, _stdin, **arguments):
        ended = subprocess.run(["sh"], input=self.df + _stdin, capture_output=True, text=True)
        return not ended.returncode, [Mock(line=each) for each in ended.stdout.splitlines()]


@pytest.mark.parametrize(
    ("script", "free_kb", "is_named"),
    [("set -e; false; true", 0, True), ("exit 3", 9999, False), ("true", 0, False)],
)
def test_failed_script_names_a_full_disk(monkeypatch, script, free_kb, is_named):
    monkeypatch.setattr(remote, "_connector_arguments", lambda host: {})
    monkeypatch.setattr(remote, "_body", lambda name: script)
    result = remote.run_script(LocalHost(free_kb), ANY_SCRIPT, {})
    assert result.succeeded == (script == "true")
    assert result.lines == [remote.full_disk_message("app1", "/var")] * is_named


def test_script_that_ends_with_its_connection_says_so(monkeypatch):
    monkeypatch.setattr(remote, "_connector_arguments", lambda host: {})
    host = Mock(connector_data={}, **{"run_shell_command.return_value": (False, [])})
    host.name, host.connector.client.get_transport().is_active = "app1", lambda: False
    assert remote.run_script(host, ANY_SCRIPT, {}).lines == ["the connection to app1 was lost"]
