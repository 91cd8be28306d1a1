"""The steps of docs/patching.md replace all hosts of a site, and keep its sessions."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from lab.inventory import lab_groups
from lab.ledger.traffic import Traffic
from lab.topology import Topology
from session_cluster.verify.target import open_target
from tests.lab.redis_hosts import RedisHosts
from tests.lab.rig import VISITORS, WORKER, Rig, Seen

NEW = "lb2 app3 app4 redis4 redis5 redis6"
STOP = "systemctl disable --now redis-server && systemctl disable --now redis-sentinel"


@pytest.fixture
def rig() -> Iterator[Rig]:
    counts, newer = {"lb": 2, "app": 4, "redis": 6}, frozenset(NEW.split())
    rig = Rig(Topology(f"session-test-move{WORKER}", "bookworm", counts, newer=newer))
    with rig.running():
        yield rig


@pytest.mark.sweep
def test_site_moves_from_debian_12_to_13(rig: Rig, tmp_path: Path, seen: Seen) -> None:
    def inventory(names: str) -> Path:
        lines = (
            f"{group} = {[host for host in hosts if host[0] in names.split()]!r}\n"
            for group, hosts in lab_groups(rig.topology).items()
        )
        (tmp_path / "lab.py").write_text("".join(lines))
        return tmp_path / "lab.py"

    def refusal(names: str) -> str:
        outcome = rig.deploy(inventory=inventory(names))
        assert outcome.exit_code == 1, outcome.output
        return outcome.output

    old = inventory("lb1 app1 app2 redis1 redis2 redis3")
    rig.deploy_well(inventory=old)
    with open_target(str(old)) as target, Traffic(target, VISITORS, most_seconds=3600) as traffic:
        assert "docs/patching.md" in refusal(NEW + " app1")
        at_once = rig.deploy_well(inventory=inventory(f"{NEW} lb1"), flags=["--dry"])
        assert "replace the hosts role by role" in at_once.output
        assert "Replace the replicas first" in refusal("lb1 app1 app2 redis2 redis3 redis4")
        rig.deploy_well(inventory=inventory("lb1 lb2 app1 app2 app3 app4 redis1 redis2 redis3"))
        rig.deploy_well(inventory=inventory(f"{NEW} lb1 redis1 redis2 redis3"))
        for replica, staying in (("redis3", "redis1 redis2"), ("redis2", "redis1"), ("redis1", "")):
            rig.run(replica, STOP)
            rig.deploy_well(inventory=inventory(f"{NEW} lb1 {staying}"))
    seen("from Debian 12 to 13", traffic)
    assert traffic.totals.clean, str(traffic.totals)
    assert "sentinels=3" in RedisHosts(rig).ask("redis4", "-p 26379 info sentinel")
    rig.deploy_well(inventory=inventory(NEW))
    rig.verify_well(inventory=inventory(NEW))
