"""Visitors don't notice an upgrade from a released version, which then leaves the hosts alone."""

import os
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest

from lab import commands
from lab.topology import PROJECT, Topology
from tests.apps.library_releases import library
from tests.lab import releases
from tests.lab.databases import empty_database, install_databases
from tests.lab.regulars import regulars
from tests.lab.rig import CLOUD, JAVA_OPTS, WORKER, Rig

pytestmark = pytest.mark.archives
INVENTORY = """
_ssh = {{"ssh_user": "admin", "ssh_key": "{state}/id_ed25519", "_sudo": True,
         "ssh_known_hosts_file": "{state}/known_hosts"}}
lb = [("lb1", {{**_ssh, **{lb1}}})]
app = [("app1", {{**_ssh, **{app1}}}), ("app2", {{**_ssh, **{app2}}})]
redis = [("redis1", {{**_ssh, **{redis1}}})]
"""


def export(commit: str, folder: Path) -> Path:
    """Export a version of the kit; it runs with this checkout's packages."""
    folder.mkdir()
    archive = ["git", "archive", commit]
    files = subprocess.run(archive, cwd=PROJECT, check=True, capture_output=True).stdout
    subprocess.run(["tar", "-x", "-C", folder], input=files, check=True)
    return folder


@pytest.fixture
def rig() -> Iterator[Rig]:
    """Provide bare hosts, to which no version has deployed yet."""
    counts = {"lb": 1, "app": 2, "redis": 1}
    rig = Rig(Topology(f"session-upgrade{WORKER}", "bookworm", counts, cloud=CLOUD, memory_gb=2))
    with rig.running():
        yield rig


@dataclass(frozen=True)
class Site:
    """The lab's hosts in an inventory that every version reads."""

    rig: Rig
    inventory: Path

    def run(self, kit: Path, script: str, *data: str) -> None:
        """Run a version of the kit; its modules come before those of this checkout."""
        command = [f"{commands.BIN}/pyinfra", "-y", str(self.inventory), script]
        command += [f"--data={each}" for each in data]
        environment = {**os.environ, "PYTHONPATH": str(kit)}
        ended = subprocess.run(command, cwd=kit, env=environment, capture_output=True, text=True)
        assert ended.returncode == 0, ended.stdout + ended.stderr


@pytest.fixture
def site(rig: Rig, tmp_path: Path) -> Site:
    inventory = tmp_path / "site.py"
    addresses = {
        host.name: {
            "ssh_hostname": rig.visible_address(host.name),
            "address": rig.address(host.name),
        }
        for host in rig.topology.hosts
    }
    inventory.write_text(INVENTORY.format(state=rig.topology.state, **addresses))
    return Site(rig, inventory)


@pytest.mark.parametrize(
    ("commit", "profile"),
    [
        pytest.param("ed41728", "sticky", marks=pytest.mark.core),
        pytest.param("ed41728", "clustered", marks=pytest.mark.sweep),
        pytest.param("7b47fce", "clustered", marks=pytest.mark.sweep),
        ("fa9026a", "sticky"),
        ("16bd434", "clustered"),
    ],
)
def test_upgrade_keeps_sessions_and_releases(site, tmp_path, commit, profile):
    rig, older = site.rig, export(commit, tmp_path / "older")
    first, second = (releases.release(tmp_path / name) for name in ("1.jar", "2.jar"))
    data = (f"session_profile={profile}", JAVA_OPTS)
    site.run(older, "deploy.py", first, *data, "smoke_timeout=60")
    with regulars(rig) as visitors:
        if (commit, profile) == ("ed41728", "sticky"):
            # The first release lingers, and neither JVM can save its sessions.
            site.run(older, "deploy.py", second, *data, "smoke_timeout=60")
            visitors.join(with_api_clients=False)
            started = rig.started()
            rig.deploy_well(second, *data, inventory=site.inventory)
            assert rig.started() == started and "draining" in rig.slots()
        else:
            before = rig.releases()
            site.run(PROJECT, "deploy.py", second, *data, "smoke_timeout=60", "watch_seconds=5")
            visitors.join()
            site.run(PROJECT, "rollback.py", *data, "smoke_timeout=60")
            assert rig.releases() == before
        started = rig.started()
        with pytest.raises(AssertionError, match=r"is in use by java|step: Is a directory"):
            site.run(older, "deploy.py", first, *data)
        assert rig.started() == started


@pytest.mark.sweep
def test_migrations_are_compared_with_a_release_of_an_earlier_kit(site, tmp_path):
    rig, older = site.rig, export("ed41728", tmp_path / "older")
    install_databases(rig)
    data = (*empty_database(rig, "postgresql", "flyway"), JAVA_OPTS)
    first = f"app_jar={library(tmp_path / '1.jar', 'add')}"
    # That version's journey has no step for a login.
    site.run(older, "deploy.py", first, *data, 'journey=[{"get": "/"}]')
    renamed = f"app_jar={library(tmp_path / '2.jar', 'add', 'rename')}"
    with regulars(rig, *data):
        output = rig.deploy_well(renamed, *data, inventory=site.inventory).output
    assert "New migration V3__rename.sql" in output and "V2__add.sql" not in output
