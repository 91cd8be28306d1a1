"""A deployed site with two load balancers, several app servers and three Redis hosts."""

import subprocess
from collections.abc import Iterator

from lab.commands import BIN, LAB_INVENTORY, lab_environment
from lab.lifecycle import bring_down, bring_up
from lab.topology import PROJECT, Topology
from tests.lab.rig import Rig
from tests.lab.virtual_ip import settings


def redundant_site(servers: int = 2, light: bool = True) -> Iterator[Rig]:
    counts = {"lb": 2, "app": servers, "redis": 3}
    name = f"session-test-ha{'light' * light}"
    rig = Rig(Topology(name, "bookworm", counts, light=light))
    bring_down(rig.topology)
    bring_up(rig.topology)
    rig.deploy_well(*settings(rig))
    yield rig
    bring_down(rig.topology)


def check_status(rig: Rig, *data: str) -> tuple[int, str]:
    """Return the exit code and the output of `status --check`."""
    options = (f"--data={item}" for item in (*settings(rig), *data))
    ended = subprocess.run(
        [BIN / "session-cluster", "status", "--check", LAB_INVENTORY, *options],
        cwd=PROJECT,
        env=lab_environment(rig.topology),
        capture_output=True,
        text=True,
        check=False,
    )
    return ended.returncode, ended.stdout.strip()
