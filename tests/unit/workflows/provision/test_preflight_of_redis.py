"""Checks of several Redis hosts before a deploy: the ports of Redis and Sentinel."""

import pytest

from roles.system.facts import Listener
from tests.unit.doubles.examples import facts, preflight_error, site_of

HOSTS = ["192.0.2.21", "192.0.2.22", "192.0.2.23"]


@pytest.mark.parametrize(
    ("hosts", "unit", "refused"),
    [
        (HOSTS, "other.service", True),
        (HOSTS, "redis-sentinel.service", False),
        (HOSTS[:1], "other.service", False),
    ],
)
def test_sentinel_port_must_be_free_only_with_several_hosts(
    hosts: list[str], unit: str, refused: bool
) -> None:
    site = site_of(["192.0.2.1"], ["192.0.2.11"], hosts)
    found = facts(listeners=(Listener(26379, unit, "python3"),))
    error = preflight_error(site, site.redis[0], found, None)
    assert bool(error and error.endswith("choose another sentinel_port.")) is refused
    assert bool(error) is refused


@pytest.mark.parametrize(
    ("hosts", "found", "port"),
    [
        (HOSTS, {"sentinel_listens": 26379, "redis_listens": 6380}, "redis_port=6380"),
        (HOSTS, {"sentinel_listens": 26380, "redis_listens": 6379}, "sentinel_port=26380"),
        (HOSTS, {"sentinel_listens": 26379, "redis_listens": 6379}, None),
        # One Redis host becomes three.
        (HOSTS, {"redis_listens": 6380}, None),
        (HOSTS[:1], {"redis_listens": 6380}, None),
    ],
)
def test_ports_cannot_change_while_several_hosts_use_them(
    hosts: list[str], found: dict[str, int], port: str | None
) -> None:
    site = site_of(["192.0.2.1"], ["192.0.2.11"], hosts)
    error = preflight_error(site, site.redis[0], facts(**found), None)
    assert error is None if port is None else error and f"set {port}." in error, error
