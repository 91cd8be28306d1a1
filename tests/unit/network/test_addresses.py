"""The choice among a host's addresses."""

import pytest

from roles.engine.member import Member
from roles.hosts.preflight import preflight_error
from roles.network.addresses import address_error, candidates
from roles.survey import parse_survey
from session_cluster.init.addresses import choose_addresses
from tests.unit.doubles.examples import cluster, survey

# Python takes the addresses for documentation for private ones. Nothing connects to these.
PUBLIC = "100.64.0.7"


def host(ssh_to, *addresses):
    return parse_survey([f"ssh_to {ssh_to}", *(f"address {each}" for each in addresses)])


@pytest.mark.parametrize(
    ("facts", "best"),
    [
        (host("10.0.0.5", "wg0 10.8.0.1/24", "ens5 10.0.0.5/20"), "10.0.0.5"),
        (host(PUBLIC, f"eth0 {PUBLIC}/20", "eth0 10.19.0.5/16", "eth1 10.1.0.2/20"), "10.1.0.2"),
        (host(PUBLIC, "docker0 172.17.0.1/16", "eth0 fd00::1/64", f"eth0 {PUBLIC}/32"), PUBLIC),
        (host("fd00::1", "eth0 10.0.0.5/20", "eth0 fd00::1/64"), "fd00::1"),
        (host("127.0.0.1", "eth0 fd00::1/64", "eth0 10.0.0.5/20"), "10.0.0.5"),
    ],
    ids=["NAT", "anchor address", "only public", "IPv6", "tunnel"],
)
def test_private_address_is_preferred(facts, best):
    assert candidates(facts)[0] == best
    assert f'set "address": "{best}"' in address_error(Member("vm", "192.0.2.1"), facts)
    assert address_error(Member("vm", best), facts) is None


def test_addresses_that_are_shared_or_blocked_are_avoided():
    found = {
        name: host(
            "10.0.2.15", "eth0 10.0.2.15/24", f"eth1 10.1.0.{name}/24", f"eth2 10.2.0.{name}/24"
        )
        for name in "12"
    }
    assert choose_addresses(found, {"10.1.0.2"}) == {"1": "10.1.0.1", "2": "10.2.0.2"}


@pytest.mark.parametrize(
    ("group", "placed", "stops"),
    [("app", None, True), ("redis", None, True), ("lb", None, True), ("lb", "sum", False)],
)
def test_only_a_running_load_balancer_may_keep_a_translated_address(group, placed, stops):
    site, addresses = cluster(), host("10.0.0.5", "eth0 10.0.0.5/20").addresses
    found = survey(addresses=addresses, lb_placed=placed)
    assert bool(preflight_error(site, getattr(site, group)[0], found, None)) is stops
