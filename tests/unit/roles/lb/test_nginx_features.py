"""nginx's features and limits on different hosts."""

from functools import partial

import pytest

from roles.lb.facts import LbFacts
from roles.lb.nginx_features import host_nginx
from tests.unit.doubles.role import role_facts

facts = partial(role_facts, LbFacts)


@pytest.mark.parametrize("ipv6", [True, False])
def test_nginx_uses_ipv6_if_host_has_it(ipv6: bool) -> None:
    assert host_nginx(facts(ipv6=ipv6)).ipv6 is ipv6


@pytest.mark.parametrize(
    ("version", "is_safe"),
    [("1.18.0", False), ("1.22.1", False), ("1.23.0", False), ("1.23.1", True), ("1.24.0", True)],
)
def test_buffering_is_safe_once_nginx_keeps_its_timers(version: str, is_safe: bool) -> None:
    assert host_nginx(facts(nginx_version=version)).buffers_safely is is_safe


@pytest.mark.parametrize(
    ("memory", "processors", "connections"),
    [
        (2000, 1, 16384),
        (2047, 1, 16384),
        (2047, 2, 8192),
        (7900, 2, 32768),
        # The minimum and the maximum.
        (400, 4, 2048),
        (0, 1, 2048),
        (512000, 8, 65536),
    ],
)
def test_connections_depend_on_memory_per_worker(
    memory: int, processors: int, connections: int
) -> None:
    found = host_nginx(facts(memory_mb=memory, processors=processors))
    assert found.connections == connections
    assert 2 * connections < found.open_files < 2 * connections + 1024


def test_connections_are_limited_by_open_files_of_host() -> None:
    found = host_nginx(facts(memory_mb=24000, open_files_limit=20000))
    assert (found.connections, found.open_files) == (8192, 16896)
    assert host_nginx(facts(memory_mb=24000, open_files_limit=20)).connections == 2048


def test_small_differences_in_memory_have_no_effect() -> None:
    sizes = {host_nginx(facts(memory_mb=memory)).connections for memory in range(1960, 2000)}
    assert len(sizes) == 1


def test_higher_limits_on_host_are_kept() -> None:
    raised = host_nginx(facts(worker_connections=100_000, worker_rlimit_nofile=500_000))
    assert (raised.connections, raised.open_files) == (100_000, 500_000)
    connections = host_nginx(facts(worker_connections=100_000, worker_rlimit_nofile=1024))
    assert connections.open_files > 200_000
    debians = host_nginx(facts(worker_connections=768))
    assert debians == host_nginx(facts())
