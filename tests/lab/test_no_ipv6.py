"""Deploys to hosts whose kernel has no IPv6, and their verification."""

from collections.abc import Iterator

import pytest

from session_cluster.shared.run.gathering import OPENS_IPV6_SOCKET, TRY_IPV6_SOCKET
from session_cluster.verify.target import Target
from tests.lab.rig import Rig

pytestmark = [pytest.mark.light, pytest.mark.one_server]

# Makes services fail like on such a kernel; processes started by sshd inherit the filter.
FILTER = "/etc/systemd/system/service.d/no-ipv6.conf"
ADD_FILTER = (
    f"mkdir -p $(dirname {FILTER}) && "
    f"printf '[Service]\\nRestrictAddressFamilies=~AF_INET6\\n' >{FILTER} && "
    "systemctl daemon-reload && systemctl restart ssh"
)
REMOVE_FILTER = f"rm -f {FILTER} && systemctl daemon-reload && systemctl restart ssh"
# Restarts the app.
OTHER_OPTIONS = "app_java_opts=-Dnothing=else"


@pytest.fixture
def without_ipv6(cluster: Rig) -> Iterator[Rig]:
    """Yield a cluster whose hosts have lost IPv6 since the last deploy."""
    names = [host.name for host in cluster.topology.hosts]
    try:
        for name in names:
            cluster.run(name, ADD_FILTER)
        yield cluster
    finally:
        for name in names:
            cluster.run(name, REMOVE_FILTER)
        # Running processes keep the filter until they are restarted.
        cluster.run("redis1", "systemctl restart redis-server")
        cluster.run("lb1", "systemctl restart nginx")


def test_deploy_and_verification_work_without_ipv6(without_ipv6: Rig, target: Target) -> None:
    for member in target.cluster.members:
        error = target.host(member).run(TRY_IPV6_SOCKET).stdout
        assert "Address family not supported" in error, f"{member.name}: {error}"
        assert not target.host(member).run(OPENS_IPV6_SOCKET).succeeded
    without_ipv6.run("redis1", "systemctl restart redis-server")
    without_ipv6.deploy_well(OTHER_OPTIONS)
    without_ipv6.run("lb1", "systemctl restart nginx")
    assert without_ipv6.deploy_well(OTHER_OPTIONS).changed == {}
    without_ipv6.serves()
    without_ipv6.verify_well()
