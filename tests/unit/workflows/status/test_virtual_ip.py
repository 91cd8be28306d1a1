"""The status of the virtual address."""

from ipaddress import ip_interface

import pytest

from roles.agent.facts import ReportedFacts
from roles.system.facts import HostAddress
from session_cluster.commands.status.rows import status_rows
from session_cluster.commands.status.table import status_table
from session_cluster.shared.cluster.facts import HostFacts
from tests.unit.doubles.examples import facts, site_of

ADDRESS = "192.0.2.10"
CLUSTER = site_of(["192.0.2.1", "192.0.2.2"], ["192.0.2.11"], ["192.0.2.21"], virtual_ip=ADDRESS)
OWN = HostAddress("eth0", ip_interface("192.0.2.1/24"))
VIRTUAL = HostAddress("eth0", ip_interface(f"{ADDRESS}/32"))


def lb(*addresses: HostAddress, keepalived: str = "runs") -> HostFacts:
    return facts(
        nginx_active=True, addresses=addresses, reported=ReportedFacts({"keepalived": [keepalived]})
    )


@pytest.mark.parametrize(
    ("first", "second", "drift"),
    [
        (lb(OWN, VIRTUAL), lb(), []),
        (lb(OWN, VIRTUAL), lb(VIRTUAL), [f"192.0.2.1 and 192.0.2.2 have {ADDRESS} at once"]),
        (lb(OWN), lb(), [f"no load balancer has {ADDRESS}"]),
        (lb(keepalived=""), lb(VIRTUAL), ["keepalived does not run"]),
    ],
)
def test_status_shows_which_load_balancer_has_the_address(
    first: HostFacts, second: HostFacts, drift: list[str]
) -> None:
    others = {"192.0.2.11": facts(), "192.0.2.21": facts()}
    rows = status_rows(CLUSTER, {"192.0.2.1": first, "192.0.2.2": second, **others})
    assert rows[0].drift == drift
    assert rows[0].has_virtual_ip is (VIRTUAL in first.addresses)
    cells = [str(cell) for column in status_table(rows[:1]).columns for cell in column.cells]
    assert any("has the virtual address" in cell for cell in cells) is rows[0].has_virtual_ip
