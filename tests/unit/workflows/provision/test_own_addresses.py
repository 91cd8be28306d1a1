"""The addresses that `init` chooses, and the hosts that must have theirs before a deploy."""

import pytest

from session_cluster.commands.init.checking import choose_addresses
from tests.unit.doubles.examples import cluster, facts, preflight_error
from tests.unit.roles.system.test_addresses import host


def test_addresses_that_are_shared_or_blocked_are_avoided():
    found = {
        name: host(
            "10.0.2.15", "eth0 10.0.2.15/24", f"eth1 10.1.0.{name}/24", f"eth2 10.2.0.{name}/24"
        )
        for name in "12"
    }
    assert choose_addresses(found, {"10.1.0.2"}) == {"1": "10.1.0.1", "2": "10.2.0.2"}


@pytest.mark.parametrize(
    ("group", "installed", "stops"),
    [("app", None, True), ("redis", None, True), ("lb", None, True), ("lb", "sum", False)],
)
def test_only_a_running_load_balancer_may_keep_a_translated_address(group, installed, stops):
    site, addresses = cluster(), host("10.0.0.5", "eth0 10.0.0.5/20").addresses
    found = facts(addresses=addresses, lb_installed=installed)
    assert bool(preflight_error(site, getattr(site, group)[0], found, None)) is stops
