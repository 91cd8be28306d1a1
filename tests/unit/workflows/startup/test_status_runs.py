"""Runs of status.py if all hosts respond, and if some are unreachable or unreadable."""

import json
import subprocess
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from paramiko import ECDSAKey

from session_cluster.check.processes import unused_port
from tests.unit.doubles.loopback_deploy import Groups, run
from tests.unit.doubles.role import FRESH_HOST
from tests.unit.doubles.ssh_server import LOOPBACK, Shell, ssh_server

pytestmark = pytest.mark.thorough

KEY = ECDSAKey.generate()
HOSTS = {"lb1": "lb", "app1": "app", "app2": "app", "redis1": "redis"}
HEALTHY = partial(Shell, f"{FRESH_HOST}\nnginx active\nredis_answers yes\nsessions_in_redis 3\n")
PASSWORD = "s3cret"
NO_SUDO = {
    "admin is not in the sudoers file.": "admin is not in the sudoers file.",
    "sudo: a password is required": "sudo on app1 asks for a password",
}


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


@pytest.fixture
def site(tmp_path: Path) -> Site:
    return Site(tmp_path)


def health_and_drift(result: subprocess.CompletedProcess[str]) -> dict[str, Any]:
    """Return the health and the drift of each host."""
    return {row["host"]: (row["health"], row["drift"]) for row in json.loads(result.stdout)}


def test_status_reports_health_of_every_host(site: Site) -> None:
    result = site.run(
        "--json", "status.py", lb1=HEALTHY, app1=HEALTHY, app2=HEALTHY, redis1=HEALTHY
    )
    assert result.returncode == 0, result.stderr
    healths = ("well", "does not run", "does not run", "answers")
    assert health_and_drift(result) == {
        name: (health, []) for name, health in zip(HOSTS, healths, strict=True)
    }
    # The first line is printed before config.py silences pyinfra; the others are warnings.
    first, *others = result.stderr.splitlines()
    assert first == "--> Loading config..."
    assert all(line.startswith("    No host key for ") for line in others), result.stderr


@pytest.mark.parametrize("message", NO_SUDO)
def test_status_reports_unreachable_host_and_host_without_sudo(site: Site, message: str) -> None:
    no_sudo = partial(Shell, f"{message}\n", 1)
    result = site.run("--json", "status.py", lb1=HEALTHY, app1=no_sudo, redis1=HEALTHY)
    assert result.returncode == 1
    servers = {"app1": ("can't be read", None), "app2": ("unreachable", None)}
    assert health_and_drift(result) == {"lb1": ("well", []), **servers, "redis1": ("answers", [])}
    assert f"app2 {site.advice}" in result.stderr
    assert f"app1 could not be read: {NO_SUDO[message]}" in result.stderr
    assert "Nothing was changed" not in result.stderr


def test_status_omits_excluded_hosts(site: Site) -> None:
    site.host_data = {"without": "app2"}
    result = site.run("--json", "status.py", lb1=HEALTHY, app1=HEALTHY, redis1=HEALTHY)
    assert result.returncode == 0, result.stderr
    assert health_and_drift(result).keys() == {"lb1", "app1", "redis1"}


class SudoShell(Shell):
    """A host whose sudo requires a password."""

    def answer(self, given: bytes) -> str:
        return self.output if given.startswith(f"{PASSWORD}\n".encode()) else ""


def test_sudo_password_is_read_from_environment_and_required(
    site: Site, monkeypatch: pytest.MonkeyPatch
) -> None:
    site.host_data = {"_sudo": True, "sudo_password_from": "DEPLOY_SUDO"}
    shells = dict.fromkeys(HOSTS, partial(SudoShell, *HEALTHY.args))
    monkeypatch.setenv("DEPLOY_SUDO", PASSWORD)
    result = site.run("--json", "status.py", **shells)
    assert result.returncode == 0, result.stderr
    assert [health for health, _ in health_and_drift(result).values()][::3] == ["well", "answers"]
    monkeypatch.delenv("DEPLOY_SUDO")
    with site.groups() as groups:
        refused = run(site.folder, groups, "-y", "unlock.py")
    assert refused.returncode == 1
    assert "sudo_password_from of lb1 is 'DEPLOY_SUDO', but this environment" in refused.stderr


def test_status_prints_advice_for_unreachable_host_below_table(site: Site) -> None:
    result = site.run("status.py", lb1=HEALTHY, app1=HEALTHY, redis1=HEALTHY)
    assert result.returncode == 1
    row = next(line for line in result.stdout.splitlines() if "app2" in line)
    assert [cell.strip() for cell in row.strip("│").split("│")] == [
        *("app2", "app", "", "", "", "unreachable", "", "", ""),
    ]
    assert result.stdout.splitlines()[-1].startswith(f"app2 {site.advice}")


def test_status_lists_all_hosts_if_none_is_reachable(site: Site) -> None:
    result = site.run("--json", "status.py")
    assert result.returncode == 1
    assert health_and_drift(result) == dict.fromkeys(HOSTS, ("unreachable", None))
    assert all(f"{host} {site.advice}" in result.stderr for host in HOSTS)
    assert "Nothing was changed" not in result.stderr


@pytest.mark.parametrize("scripts", [["deploy.py"], ["unlock.py"], ["status.py", "unlock.py"]])
def test_changing_commands_stop_if_a_host_is_unreachable(site: Site, scripts: list[str]) -> None:
    result = site.run("-y", *scripts, lb1=HEALTHY, app1=HEALTHY, redis1=HEALTHY)
    assert result.returncode == 1 and result.stdout == ""
    assert f"Nothing was changed. app2 {site.advice}" in result.stderr
