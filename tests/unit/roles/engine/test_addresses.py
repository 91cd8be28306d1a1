from typing import Any

import pytest

from roles.engine.errors import RefusedError
from roles.engine.member import host_address, refuse_shared_addresses

APP1, APP2 = "192.0.2.11", "192.0.2.12"
HINT = "set `address` in the inventory to the IP address at which the other hosts reach it."


def refusal(**data: Any) -> str:
    with pytest.raises(RefusedError) as refused:
        host_address("app1", data)
    return str(refused.value)


@pytest.mark.parametrize(
    "address", ["app1.example.org", "192.0.2", "192.0.2.300", "[2001:db8::1]", ["a"], 5]
)
def test_address_is_refused_if_it_is_not_an_ip_address(address: object) -> None:
    assert refusal(address=address) == (
        f"The address of app1 is {str(address)!r}, which is not an IP address: {HINT}"
    )


@pytest.mark.parametrize(
    ("address", "problem"),
    [
        ("0.0.0.0", "the wildcard address"),
        ("::", "the wildcard address"),
        ("127.0.0.1", "a loopback address"),
        ("127.8.9.1", "a loopback address"),
        ("::1", "a loopback address"),
        ("::ffff:127.0.0.1", "a loopback address"),
        ("224.0.0.1", "a multicast address"),
        ("ff02::1", "a multicast address"),
        ("fe80::1%eth0", "which is only valid on one link"),
        ("2001:db8::1%eth0", "which is only valid on one link"),
        ("fe80::1", "which is only valid on one link"),
    ],
)
def test_address_is_refused_if_other_hosts_cannot_reach_it(address: str, problem: str) -> None:
    message = f"The address of app1 is {address}, {problem}: {HINT}"
    assert refusal(address=address) == message
    assert refusal(ssh_hostname=address) == message


@pytest.mark.parametrize(
    ("name", "data", "address"),
    [
        (APP1, {}, APP1),
        (APP1, {"ssh_hostname": APP2}, APP2),
        ("app1", {"ssh_hostname": APP1}, APP1),
        ("app1", {"ssh_hostname": "app1.example.org", "address": APP1}, APP1),
        (APP1, {"ssh_hostname": APP2, "address": "2001:db8::1"}, "2001:db8::1"),
        (APP1, {"address": ""}, APP1),
        (APP1, {"address": f"::ffff:{APP2}"}, APP2),
    ],
)
def test_host_address_defaults_to_ssh_hostname_or_host_name(
    name: str, data: dict[str, str], address: str
) -> None:
    assert host_address(name, data) == address


def test_hosts_with_the_same_address_are_refused() -> None:
    hosts = {"lb1": "192.0.2.1", "app1": "2001:db8::1", "app2": "2001:0DB8:0:0::0001"}
    addresses = [(name, host_address(name, {"address": given})) for name, given in hosts.items()]
    with pytest.raises(RefusedError) as refused:
        refuse_shared_addresses(addresses)
    assert str(refused.value) == (
        "app1 and app2 have the same address, 2001:db8::1: each host needs its own."
    )
    refuse_shared_addresses(addresses[:2])
