"""pyinfra doesn't connect to excluded hosts (`without`)."""

import pytest
from pyinfra.api import Config, Inventory, State

from session_cluster.shared.startup.selection import exclude_hosts
from tests.unit.doubles.scripted_hosts import NAMES


def state_without(without: str) -> State:
    return State(Inventory((list(NAMES), {"without": without})), Config())


@pytest.mark.parametrize(
    ("without", "connected"),
    [
        ("", ["192.0.2.1", "app1", "app2", "redis1"]),
        ("app2", ["192.0.2.1", "app1", "redis1"]),
        ("app2,192.0.2.1", ["app1", "redis1"]),
        # A later check refuses unknown names.
        ("app3", ["192.0.2.1", "app1", "app2", "redis1"]),
    ],
)
def test_excluded_hosts_are_not_connected(without: str, connected: list[str]) -> None:
    state = state_without(without)
    exclude_hosts(state)
    assert [host.name for host in state.inventory if state.is_host_in_limit(host)] == connected


def test_excluding_hosts_keeps_pyinfras_own_limit() -> None:
    state = state_without("app2")
    state.limit_hosts = [host for host in state.inventory if host.name.startswith("app")]
    exclude_hosts(state)
    assert [host.name for host in state.limit_hosts] == ["app1"]
