"""Virtual addresses that the load balancers of an inventory can have."""

import pytest

from roles.engine.errors import RefusedError
from session_cluster.shared.cluster.validation import build_settings
from tests.unit.doubles.examples import defaults, site_of

LBS, SERVERS, REDIS = ["192.0.2.1", "192.0.2.2"], ["192.0.2.11"], ["192.0.2.21"]


@pytest.mark.parametrize(
    "address", ["192.0.2.10/24", "shop.example", "127.0.0.1", "224.0.0.1", "fe80::1", "::"]
)
def test_invalid_virtual_address_is_refused(address: str) -> None:
    with pytest.raises(RefusedError, match=r'virtual_ip is .*: expected the IP .* or ""\.$'):
        build_settings(defaults(virtual_ip=address))


def test_virtual_address_is_normalized() -> None:
    assert build_settings(defaults(virtual_ip="2001:DB8:0::a")).virtual_ip == "2001:db8::a"
    assert build_settings(defaults()).virtual_ip == ""


@pytest.mark.parametrize(
    ("address", "words"),
    [
        ("192.0.2.11", "which is the address of 192.0.2.11: choose one that no host has"),
        ("2001:db8::a", "(IPv6), and the address of 192.0.2.1 is 192.0.2.1"),
    ],
)
def test_virtual_address_that_does_not_fit_the_hosts_is_refused(address: str, words: str) -> None:
    with pytest.raises(RefusedError) as refused:
        site_of(LBS, SERVERS, REDIS, virtual_ip=address)
    assert words in str(refused.value)


@pytest.mark.parametrize("lbs", [LBS, LBS[:1]])
def test_one_or_more_load_balancers_can_have_a_virtual_address(lbs: list[str]) -> None:
    built = site_of(lbs, SERVERS, REDIS, virtual_ip="192.0.2.10")
    assert built.settings.virtual_ip == "192.0.2.10"
