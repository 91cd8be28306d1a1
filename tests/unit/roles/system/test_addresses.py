"""The choice among a host's addresses."""

import pytest

from roles.engine.member import Member
from roles.system.addresses import address_error, candidates
from roles.system.facts import SystemFacts
from tests.unit.doubles.role import role_facts

# Python takes the addresses for documentation for private ones. Nothing connects to these.
PUBLIC = "100.64.0.7"


def host(ssh_to, *addresses):
    return role_facts(SystemFacts, f"ssh_to {ssh_to}", *(f"address {each}" for each in addresses))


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
