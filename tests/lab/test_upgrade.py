"""Older and newer versions of the kit can deploy in turn without visitors noticing.

UPGRADE_FROM and UPGRADE_TO name commits, such as UPGRADE_FROM="HEAD~5 16bd434". Without them, each
released version takes turns with this checkout.
"""

import os
import subprocess
from collections.abc import Iterator
from contextlib import nullcontext
from dataclasses import dataclass
from pathlib import Path

import pytest

from lab import commands
from lab.ledger.traffic import Traffic
from lab.topology import PROJECT, Topology
from tests.lab import releases
from tests.lab.rig import CLOUD, WORKER, Rig, Seen
from tests.lab.test_unnoticed import assert_nothing_lost
from verify.target import Target, open_target

RELEASED = ("16bd434", "7b47fce", "fa9026a", "ed41728")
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


@pytest.fixture(params=os.environ.get("UPGRADE_FROM", "").split() or RELEASED)
def older(request: pytest.FixtureRequest, tmp_path: Path) -> Path:
    return export(request.param, tmp_path / "older")


@pytest.fixture
def newer(tmp_path: Path) -> Path:
    commit = os.environ.get("UPGRADE_TO")
    return export(commit, tmp_path / "newer") if commit else PROJECT


@pytest.fixture
def rig() -> Iterator[Rig]:
    """Provide bare hosts, to which no version has deployed yet."""
    counts = {"lb": 1, "app": 2, "redis": 1}
    rig = Rig(Topology(f"session-upgrade{WORKER}", "bookworm", counts, cloud=CLOUD, memory_gb=2))
    with rig.running():
        yield rig


def installed(rig: Rig) -> set[str]:
    """Return the releases that an app server keeps for rollbacks."""
    return set(rig.run("app1", "ls /opt/image-studio/releases").split())


@dataclass(frozen=True)
class Site:
    """The lab's hosts in an inventory that every version reads."""

    rig: Rig
    inventory: Path

    def run(self, kit: Path, script: str, *data: str) -> None:
        """Run a version of the kit; its modules come before those of this checkout."""
        command = [f"{commands.BIN}/pyinfra", "-y", str(self.inventory), script, *data]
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


@pytest.fixture
def target(rig: Rig) -> Iterator[Target]:
    environment = commands.lab_environment(rig.topology)
    with open_target(str(PROJECT / commands.LAB_INVENTORY), environment=environment) as target:
        yield target


@pytest.mark.core
def test_cluster_of_the_last_release_is_upgraded_unnoticed(
    site: Site, target: Target, tmp_path: Path, seen: Seen
) -> None:
    jar = releases.release(tmp_path / "site.jar")
    site.run(export(RELEASED[-1], tmp_path / "older"), "deploy.py", "--data", jar)
    with Traffic(target) as traffic:
        site.run(PROJECT, "deploy.py", "--data", jar)
    seen(f"upgrade from {RELEASED[-1]}", traffic)
    assert_nothing_lost(traffic.totals)
    started = site.rig.started()
    site.run(PROJECT, "deploy.py", "--data", jar)
    assert site.rig.started() == started


@pytest.mark.sweep
def test_older_and_newer_versions_deploy_in_turn_unnoticed(
    site: Site, target: Target, older: Path, newer: Path, tmp_path: Path, seen: Seen
) -> None:
    rig, kept = site.rig, set[str]()
    for turn, kit in enumerate((older, older, newer, older, newer)):
        jar = releases.release(tmp_path / f"{turn}.jar")
        traffic = Traffic(target)
        # There are no visitors before the first deploy.
        with traffic if turn else nullcontext():
            site.run(kit, "deploy.py", "--data", jar)
        if turn:
            seen(f"turn {turn}, by the {'newer' if kit == newer else 'older'} version", traffic)
            # An older version restarts the Redis of a newer one, and requests fail until Redis has
            # loaded its data.
            assert (traffic.totals.wrong, traffic.totals.lost) == (0, 0), str(traffic.totals)
            assert kit == older or traffic.totals.clean, str(traffic.totals)
        assert kept <= installed(rig)
        kept = installed(rig)
    started, last = rig.started(), rig.releases()
    site.run(newer, "deploy.py", "--data", jar)
    assert rig.started() == started
    with Traffic(target) as traffic:
        site.run(newer, "rollback.py")
    assert_nothing_lost(traffic.totals)
    assert rig.releases() != last
