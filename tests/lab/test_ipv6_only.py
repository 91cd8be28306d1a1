"""Hosts that are reached, and reach each other, only by IPv6."""

from collections.abc import Iterator

import pytest

from lab import commands
from lab.ledger.traffic import Traffic
from lab.network import machine_has_ipv6
from lab.topology import PROJECT, Topology
from session_cluster.verify.target import open_target
from tests.lab.rig import JAR_BOOT3, VISITORS, WORKER, Rig, Seen
from tests.lab.status_table import read_rows

STICKY = "session_profile=sticky"

pytestmark = pytest.mark.skipif(not machine_has_ipv6(), reason="this machine's kernel has no IPv6")


@pytest.fixture
def ipv6_cluster() -> Iterator[Rig]:
    """Yield new hosts whose addresses in the inventory are IPv6."""
    counts = {"lb": 1, "app": 2, "redis": 1}
    rig = Rig(Topology(f"session-test-six{WORKER}", "bookworm", counts, "ipv6"))
    with rig.running():
        yield rig


@pytest.mark.sweep
def test_cluster_works_with_only_ipv6(ipv6_cluster: Rig, seen: Seen) -> None:
    jar = f"app_jar={JAR_BOOT3}"
    ipv6_cluster.deploy_well(jar)
    # The packages were downloaded by IPv4. From here on, the hosts have only IPv6.
    for host in ipv6_cluster.topology.hosts:
        ipv6_cluster.run(host.name, "ip -4 address flush dev eth0 scope global")
    assert "served by app1 and app2" in ipv6_cluster.verify_well().output
    environment = commands.lab_environment(ipv6_cluster.topology)
    with open_target(str(PROJECT / commands.LAB_INVENTORY), environment=environment) as target:
        with Traffic(target, VISITORS) as traffic:
            ipv6_cluster.deploy_well(jar, STICKY)
        seen("a change to sticky with only IPv6", traffic)
        totals = traffic.totals
        assert (totals.failed, totals.wrong) == (0, 0), str(totals)
        assert totals.most_interruptions <= 2, str(totals)
        assert totals.servers.keys() == {"app1", "app2"}, str(totals)
    assert "Redis has no key for the test session" in ipv6_cluster.verify_well(STICKY).output
    rows = read_rows(ipv6_cluster.status("--json").output)
    assert {rows[name]["health"] for name in ("app1", "app2")} == {"ready"}
    assert ipv6_cluster.deploy_well(jar, STICKY).changed == {}
