"""Test `host-keys`, which compares host keys with known_hosts and adds new ones."""

import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

import pytest
from paramiko import ECDSAKey, PKey

from session_cluster.commands.check.processes import unused_port
from tests.unit.doubles.forked import run_forked
from tests.unit.doubles.role import PROJECT
from tests.unit.doubles.ssh_server import LOOPBACK, ssh_server

pytestmark = pytest.mark.thorough

HOSTS = {"lb": "lb1", "app": "app1", "redis": "redis1"}


@dataclass
class HostKeyServers:
    """SSH servers on loopback, each with its own host key, and their known_hosts file."""

    folder: Path
    keys: dict[str, PKey]

    @property
    def known_hosts(self) -> Path:
        return self.folder / "100% known hosts"

    def known_hosts_line(self, name: str, port: int, key: PKey | None = None) -> str:
        key = key or self.keys[name]
        return f"[{LOOPBACK}]:{port} {key.get_name()} {key.get_base64()}\n"

    @contextmanager
    def started(self, *down: str) -> Iterator[dict[str, int]]:
        """Start the servers except those that are `down`; each accepts one connection."""
        with ExitStack() as stack:
            yield {
                name: unused_port() if name in down else stack.enter_context(ssh_server(key))
                for name, key in self.keys.items()
            }

    def run(self, ports: dict[str, int], *flags: str) -> subprocess.CompletedProcess[str]:
        (self.folder / "config").touch()
        inventory = self.folder / "site.py"
        login = {
            "ssh_hostname": LOOPBACK,
            "ssh_known_hosts_file": str(self.known_hosts),
            "ssh_config_file": str(self.folder / "config"),
        }
        inventory.write_text(
            "".join(
                f"{group} = [({name!r}, {login | {'ssh_port': ports[name]}!r})]\n"
                for group, name in HOSTS.items()
            )
        )
        return run_forked("session-cluster", "host-keys", inventory, *flags)


@pytest.fixture
def site(tmp_path: Path) -> HostKeyServers:
    return HostKeyServers(tmp_path, {name: ECDSAKey.generate() for name in HOSTS.values()})


def test_new_keys_are_shown_and_only_added_with_add_option(site: HostKeyServers) -> None:
    with site.started() as ports:
        shown = site.run(ports)
    assert shown.returncode == 1, shown.stderr
    assert not site.known_hosts.exists()
    for name, key in site.keys.items():
        (row,) = (line for line in shown.stdout.splitlines() if name in line.split())
        assert key.fingerprint in row and "new" in row.split()
    assert "Compare each new fingerprint with the host's own" in shown.stdout
    assert "run this again with --add" in shown.stdout
    site.known_hosts.write_text("# An open line")
    with site.started() as ports:
        added = site.run(ports, "--add")
    assert added.returncode == 0, added.stdout + added.stderr
    expected = {site.known_hosts_line(name, port) for name, port in ports.items()}
    assert set(site.known_hosts.read_text().splitlines(keepends=True)[1:]) == expected


def test_changed_key_is_reported_and_not_added(site: HostKeyServers) -> None:
    with site.started() as ports:
        lines = [
            site.known_hosts_line("lb1", ports["lb1"]),
            site.known_hosts_line("app1", ports["app1"]),
        ]
        lines.append(site.known_hosts_line("redis1", ports["redis1"], ECDSAKey.generate()))
        site.known_hosts.write_text("".join(lines))
        result = site.run(ports, "--add")
    assert result.returncode == 1
    assert site.known_hosts.read_text() == "".join(lines)
    rows = result.stdout.splitlines()
    (changed,) = (row for row in rows if "different key" in row)
    assert "redis1" in changed and site.keys["redis1"].fingerprint in changed
    assert "someone may be intercepting the connection" in result.stdout


def test_unreachable_host_is_shown_with_error_of_ssh(site: HostKeyServers) -> None:
    with site.started("app1") as ports:
        result = site.run(ports, "--add")
    assert result.returncode == 1
    (row,) = (line for line in result.stdout.splitlines() if "app1" in line.split())
    assert "unreachable" in row and "Connection refused" in row
    assert len(site.known_hosts.read_text().splitlines()) == 2


def test_missing_inventory_is_refused_without_traceback(site: HostKeyServers) -> None:
    result = subprocess.run(
        [sys.executable, "-m", "session_cluster.verify.host_keys", str(site.folder / "none.py")],
        cwd=PROJECT,
        capture_output=True,
        text=True,
        check=False,
    )
    assert result.returncode == 1
    assert "not a file" in result.stderr and "Traceback" not in result.stderr


def test_revoked_key_is_not_added_and_its_replacement_is(site: HostKeyServers) -> None:
    old, revoked = site.keys["app1"], site.folder / "revoked"
    revoked.write_text(f"{old.get_name()} {old.get_base64()}\n")
    marked = site.keys["lb1"]
    site.known_hosts.write_text(f"@revoked * {marked.get_name()} {marked.get_base64()}\n")
    (site.folder / "config").write_text(f"RevokedHostKeys {revoked}")
    site.keys["app1"] = ECDSAKey.generate()
    with site.started() as ports:
        with site.known_hosts.open("a") as file:
            file.write(site.known_hosts_line("app1", ports["app1"], old))
        result = site.run(ports, "--add")
    assert result.returncode == 1 and "revoked" in result.stdout.split()
    known = site.known_hosts.read_text()
    added = [name for name, port in ports.items() if site.known_hosts_line(name, port) in known]
    assert added == ["app1", "redis1"]
